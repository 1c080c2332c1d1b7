// The SVG elements of nodes and edges. Health and decisions differ in shape and text, not only in color.
import {svg} from "../core/dom.js";

/** @typedef {"passing" | "warning" | "critical" | "unknown" | "plain"} Tone */
/**
 * @typedef {object} DrawnNode
 * @property {string} id
 * @property {string} title
 * @property {string} [caption] Above the title.
 * @property {string} detail Below it.
 * @property {Tone} tone
 * @property {string} description All of it, for screen readers and the tooltip.
 * @property {string} [href]
 * @property {string} [classes] focus, match, remote, group.
 */
/**
 * @typedef {object} DrawnEdge
 * @property {string} id
 * @property {string} from
 * @property {string} to
 * @property {string} description
 * @property {string} classes A decision, and unused, observed or failover.
 * @property {string} [symbol] A decision, or failing.
 * @property {string} [note] A few characters above the symbol.
 * @property {string} [text]
 * @property {string} [href]
 */

const NODE_WIDTH = 168;
const SYMBOL_RADIUS = 9;
const LINE_HEIGHT = 15;
const LABEL_WIDTH_MAX = 150;
const LABEL_LINES_MAX = 4;
const TITLE_FONT = "600 14px system-ui, sans-serif";
const SMALL_FONT = "12px system-ui, sans-serif";

const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement("canvas").getContext("2d"));

/** @param {string} text @param {string} font */
function width_of(text, font) {
  ruler.font = font;
  return ruler.measureText(text).width;
}

/** Shortened in the middle: similar names tend to differ at their ends.
 * @param {string} text @param {string} font @param {number} width */
function shortened(text, font, width) {
  const letters = [...text];
  let shown = text;
  for (let half = Math.min(24, letters.length >> 1); half > 1 && width_of(shown, font) > width; half--)
    shown = `${letters.slice(0, half).join("")}…${letters.slice(1 - half).join("")}`;
  return shown;
}

/** @param {string} text */
function wrapped(text) {
  /** @type {string[]} */
  const lines = [];
  for (const word of text.split(" ")) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && (lines.length === LABEL_LINES_MAX || width_of(longer, SMALL_FONT) <= LABEL_WIDTH_MAX))
      lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines.map(line => shortened(line, SMALL_FONT, LABEL_WIDTH_MAX));
}

/** @param {DrawnNode} node */
export const node_size = node => ({width: NODE_WIDTH, height: node.caption ? 62 : 46});

/** @param {DrawnEdge} edge */
export function label_size(edge) {
  if (!edge.text) return {width: 2 * SYMBOL_RADIUS, height: 2 * SYMBOL_RADIUS};
  const lines = wrapped(edge.text);
  return {
    width: Math.max(...lines.map(line => width_of(line, SMALL_FONT))) + 12,
    height: lines.length * LINE_HEIGHT + 6,
  };
}

/** @type {Record<string, string>} */
const HEALTH_SHAPES = {
  passing: "M0 -4a4 4 0 1 0 0.01 0z",
  warning: "M0 -5L5 4H-5z",
  critical: "M-4 -4h8v8h-8z",
  unknown: "M0 -4L4 0L0 4L-4 0z",
};

/**
 * @param {{href?: string, description: string}} part
 * @param {string} classes
 * @param {...import("../core/dom.js").Child} children
 */
function labelled({href, description}, classes, ...children) {
  const attributes = {class: classes, "aria-label": description};
  const title = svg("title", {}, description);
  return href
    ? svg("a", {...attributes, href}, title, children)
    : svg("g", {...attributes, role: "img"}, title, children);
}

/** @param {DrawnNode} node @param {import("./geometry.js").Box} box */
export function node_element(node, {x, y, width, height}) {
  const left = x - width / 2 + 10,
    bottom = y + height / 2;
  const shape = HEALTH_SHAPES[node.tone];
  const indent = shape ? 14 : 0;
  return labelled(
    node,
    `node tone-${node.tone} ${node.classes ?? ""}`,
    svg("rect", {x: x - width / 2, y: y - height / 2, width, height, rx: 7}),
    node.caption &&
      svg("text", {class: "caption", x: left, y: bottom - 44}, shortened(node.caption, SMALL_FONT, width - 20)),
    svg("text", {class: "title", x: left, y: bottom - 27}, shortened(node.title, TITLE_FONT, width - 20)),
    shape && svg("path", {class: "health", d: shape, transform: `translate(${left + 4} ${bottom - 14})`}),
    svg(
      "text",
      {class: "detail", x: left + indent, y: bottom - 10},
      shortened(node.detail, SMALL_FONT, width - 18 - indent),
    ),
  );
}

/** @type {Record<string, string>} */
const SYMBOL_PATHS = {allow: "M-4 0l3 3l5 -6", deny: "M-3.5 -3.5l7 7M3.5 -3.5l-7 7", failing: "M0 -4.5v5M0 4v.5"};

/** @param {DrawnEdge} edge */
function label_elements(edge) {
  if (edge.text) {
    const {width, height} = label_size(edge);
    return [
      svg("rect", {x: -width / 2, y: -height / 2, width, height, rx: 5}),
      wrapped(edge.text).map((line, i) => svg("text", {y: -height / 2 + (i + 1) * LINE_HEIGHT - 1}, line)),
    ];
  }
  if (!edge.symbol) return [];
  const path = SYMBOL_PATHS[edge.symbol];
  return [
    svg("circle", {r: SYMBOL_RADIUS}),
    path
      ? svg("path", {class: "symbol", d: path})
      : svg("text", {class: "symbol", y: 3.5}, edge.symbol === "l7" ? "L7" : "?"),
  ];
}

/** @param {DrawnEdge} edge @param {import("./geometry.js").Line} line */
export function edge_element(edge, {path, label, end, direction}) {
  return labelled(
    edge,
    `edge ${edge.classes}`,
    svg("path", {class: "target", d: path}),
    svg("path", {class: "line", d: path}),
    svg("path", {class: "arrow", d: `M${end.x} ${end.y}l${-8 * direction} -4.5v9z`}),
    svg(
      "g",
      {class: "label", transform: `translate(${label.x} ${label.y})`},
      label_elements(edge),
      edge.note && svg("text", {class: "note", y: -SYMBOL_RADIUS - 3}, edge.note),
    ),
  );
}

/** A sample for a legend. @param {string} classes @param {string} [symbol] */
export function edge_sample(classes, symbol) {
  const line = {path: "M0 11H52", label: {x: 23, y: 11}, end: {x: 54, y: 11}, direction: 1};
  return svg(
    "svg",
    {width: 54, height: 22, "aria-hidden": "true"},
    edge_element({id: "", from: "", to: "", description: "", classes, symbol}, line),
  );
}

/** @param {Tone} tone */
export const health_sample = tone =>
  svg(
    "svg",
    {width: 12, height: 12, viewBox: "-6 -6 12 12", class: `tone-${tone}`, "aria-hidden": "true"},
    svg("path", {class: "health", d: HEALTH_SHAPES[tone]}),
  );
