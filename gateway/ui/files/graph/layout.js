// Where the boxes and lines of a graph go. Each connected part is laid out left to right, and the parts are
// packed in rows.
import {Graph, graphlib, layout} from "../vendor/layout.js";

/** @typedef {import("./geometry.js").Box} Box */
/** @typedef {import("./geometry.js").Point} Point */
/** @typedef {import("./geometry.js").Placement} Placement */
/** @typedef {import("./geometry.js").Shape} Shape */

const GAP = 28;
const ASPECT = 2;

/** @param {Shape} shape @param {Set<string>} ids */
function lay_out_part(shape, ids) {
  const graph = new Graph({multigraph: true});
  graph.setGraph({rankdir: "LR", nodesep: 14, edgesep: 12, ranksep: 56, acyclicer: "greedy"});
  const nodes = shape.nodes.filter(node => ids.has(node.id));
  const edges = shape.edges.filter(edge => ids.has(edge.from));
  for (const {id, width, height} of nodes) graph.setNode(id, {width, height});
  for (const {id, from, to, width, height} of edges) graph.setEdge(from, to, {width, height, labelpos: "c"}, id);
  layout(graph);
  return {graph, nodes, edges, width: Number(graph.graph().width), height: Number(graph.graph().height)};
}

/** @param {Shape} shape @returns {Placement} */
export function lay_out(shape) {
  const whole = new Graph();
  for (const node of shape.nodes) whole.setNode(node.id, {});
  for (const edge of shape.edges) whole.setEdge(edge.from, edge.to);
  const parts = graphlib.alg.components(whole).map(ids => lay_out_part(shape, new Set(ids)));
  // The nodes come by importance.
  parts.sort((a, b) => shape.nodes.indexOf(a.nodes[0]) - shape.nodes.indexOf(b.nodes[0]));
  const area = parts.reduce((sum, part) => sum + (part.width + GAP) * (part.height + GAP), 0);
  const row_width = Math.max(Math.sqrt(area * ASPECT), ...parts.map(part => part.width));

  /** @type {Placement} */
  const placement = {boxes: new Map(), routes: new Map(), arranged: new Set(shape.nodes.map(node => node.id))};
  let left = 0,
    top = 0,
    row_height = 0;
  for (const part of parts) {
    if (left > 0 && left + part.width > row_width) [left, top, row_height] = [0, top + row_height + GAP, 0];
    const moved = (/** @type {Point} */ point) => ({x: point.x + left, y: point.y + top});
    for (const {id, width, height} of part.nodes)
      placement.boxes.set(id, {...moved(part.graph.node(id)), width, height});
    for (const {id, from, to} of part.edges) {
      const line = part.graph.edge(from, to, id);
      if (from !== to) placement.routes.set(id, {bends: line.points.slice(1, -1).map(moved), label: moved(line)});
    }
    left += part.width + GAP;
    row_height = Math.max(row_height, part.height);
  }
  return placement;
}
