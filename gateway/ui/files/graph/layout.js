// Where the boxes and lines of a graph go. Each connected part is laid out left to right, and the parts are
// packed in rows.
import {Graph, graphlib, layout} from "../vendor/layout.js";

/** @typedef {import("./geometry.js").Box} Box */
/** @typedef {import("./geometry.js").Point} Point */
/** @typedef {import("./geometry.js").Placement} Placement */
/** @typedef {import("./geometry.js").Shape} Shape */

const GAP = 28;
const ASPECT = 2.3; // of the canvas on a desktop
const SLOPE_MAX = 2.5; // steeper lines are hard to tell apart
const CANVAS_WIDTH = 1760; // at the smallest readable scale
const COLUMN_GAP_MAX = 400;
const PORT_GAP = 11;

/**
 * Dagre puts boxes and labels in alternating, evenly spaced columns. This widens each gap by how far lines climb in it,
 * and further while the drawing is narrower than the canvas.
 * @param {Box[]} boxes Of nodes and labels. @param {Point[][]} lines @param {number} height
 */
function space_columns(boxes, lines, height) {
  const xs = [...new Set([...boxes, ...lines.flat()].map(point => point.x))].sort((a, b) => a - b);
  const columns = xs.map(() => ({x: 0, width: 0, climb: 0}));
  const column_of = (/** @type {Point} */ point) => columns[xs.indexOf(point.x)];
  for (const box of boxes) column_of(box).width = Math.max(column_of(box).width, box.width);
  for (const line of lines) {
    line.slice(1).forEach((point, i) => {
      const right = column_of(point.x > line[i].x ? point : line[i]);
      right.climb = Math.max(right.climb, Math.abs(point.y - line[i].y));
    });
  }
  const total = (/** @type {"width" | "climb"} */ key) => columns.reduce((sum, column) => sum + column[key], 0);
  const run = Math.max(
    1 / SLOPE_MAX,
    (Math.min(CANVAS_WIDTH, height * ASPECT) - total("width")) / (total("climb") || 1),
  );
  let width = -GAP;
  for (const column of columns) {
    width += Math.max(GAP, Math.min(COLUMN_GAP_MAX, column.climb * run)) + column.width;
    column.x = width - column.width / 2;
  }
  return {column_of, width};
}

/**
 * Dagre leaves lines that share a box crossed. Those between adjacent boxes swap the places of their labels.
 * @param {{label: Box, points: Point[]}[]} lines
 */
function uncross(lines) {
  const short = lines.filter(line => line.points.length === 3);
  for (const [shared, far] of [
    [0, 2],
    [2, 0],
  ]) {
    for (const {label, points} of short) {
      const siblings = short.filter(
        each =>
          each.points[shared] === points[shared] && each.label.x === label.x && each.label.height === label.height,
      );
      const ys = siblings.map(each => each.label.y).sort((a, b) => a - b);
      siblings.sort((a, b) => a.points[far].y - b.points[far].y);
      siblings.forEach((each, i) => (each.label.y = each.points[1].y = ys[i]));
    }
  }
}

/** Gives each line its own place on the side of a box, in an order in which they do not cross.
 * @param {Shape} shape @param {Placement} placement */
function spread_ports(shape, {boxes, routes}) {
  for (const [id, box] of boxes) {
    const ends = shape.edges.flatMap(edge => {
      const [route, end] = [routes.get(edge.id), [edge.from, edge.to].indexOf(id)];
      return route && end >= 0 ? [{route, end, next: route.bends[end * (route.bends.length - 1)]}] : [];
    });
    for (const sign of [-1, 1]) {
      const side = ends.filter(({next}) => Math.sign(next.x - box.x) === sign).sort((a, b) => a.next.y - b.next.y);
      const step = Math.min(PORT_GAP, (box.height - 4) / side.length);
      side.forEach(({route, end}, i) => (route.ports[end] = (i - (side.length - 1) / 2) * step));
    }
  }
}

/** @param {Shape} shape @param {Set<string>} ids */
function lay_out_part(shape, ids) {
  const graph = new Graph({multigraph: true});
  graph.setGraph({rankdir: "LR", nodesep: 14, edgesep: 12, ranksep: 56, acyclicer: "greedy"});
  const nodes = shape.nodes.filter(node => ids.has(node.id));
  const edges = shape.edges.filter(edge => ids.has(edge.from));
  for (const {id, width, height} of nodes) graph.setNode(id, {width, height});
  for (const {id, from, to, width, height} of edges) graph.setEdge(from, to, {width, height, labelpos: "c"}, id);
  layout(graph);
  const lines = edges
    .filter(edge => edge.from !== edge.to)
    .map(({id, from, to}) => {
      const label = graph.edge(from, to, id);
      return {id, label, points: [graph.node(from), ...label.points.slice(1, -1), graph.node(to)]};
    });
  uncross(lines);
  const boxes = [...nodes.map(node => graph.node(node.id)), ...lines.map(line => line.label)];
  const height = Number(graph.graph().height);
  const {column_of, width} = space_columns(
    boxes,
    lines.map(line => line.points),
    height,
  );
  // Dagre's width includes loops.
  return {graph, nodes, lines, column_of, width: Math.max(width, Number(graph.graph().width)), height};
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
    const moved = (/** @type {Point} */ point) => ({x: part.column_of(point).x + left, y: point.y + top});
    for (const {id, width, height} of part.nodes)
      placement.boxes.set(id, {...moved(part.graph.node(id)), width, height});
    for (const {id, label, points} of part.lines) {
      // A line is level across each column, so it touches no box and no label but its own.
      const bends = points.slice(1, -1).flatMap(point => {
        const {x, y} = moved(point);
        const half = (Math.sign(point.x - points[0].x) * part.column_of(point).width) / 2;
        return [x - half, x + half].map(side => ({x: side, y}));
      });
      placement.routes.set(id, {bends, label: moved(label), ports: [0, 0]});
    }
    left += part.width + GAP;
    row_height = Math.max(row_height, part.height);
  }
  spread_ports(shape, placement);
  return placement;
}
