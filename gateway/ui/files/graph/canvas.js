// A drawn graph with its controls. A live update never moves what is already drawn.
import {notify_error} from "../core/dialogs.js";
import {button, h, svg} from "../core/dom.js";
import {worker_url} from "../core/port.js";
import {bounds_of, extend, line_between} from "./geometry.js";
import {edge_element, label_size, node_element, node_size} from "./parts.js";
import {Viewport, ZOOM_STEP} from "./viewport.js";

/** @typedef {import("./geometry.js").Placement} Placement */
/** @typedef {import("./geometry.js").Shape} Shape */
/** @typedef {{nodes: import("./parts.js").DrawnNode[], edges: import("./parts.js").DrawnEdge[]}} Drawing */

const READABLE_SCALE = 0.62;
const HEIGHT_MIN = 200;
const CROWDED_EDGES_MIN = 12;

/** @param {Drawing} drawing @returns {Shape} */
const shape_of = ({nodes, edges}) => ({
  nodes: nodes.map(node => ({id: node.id, ...node_size(node)})),
  edges: edges.map(edge => ({id: edge.id, from: edge.from, to: edge.to, ...label_size(edge)})),
});

export class Canvas {
  /** @type {Drawing} */
  #drawing = {nodes: [], edges: []};
  /** @type {Placement | null} Null while the first layout is made. */
  #placement = null;
  /** @type {Map<string, Element>} */
  #elements = new Map();
  #layouts_pending = 0;
  #edges = svg("g");
  #nodes = svg("g");
  #worker = new Worker(worker_url("layout"), {type: "module"});
  #frame;
  #viewport;
  #rearrange = button("Rearrange", () => this.#lay_out(), {hidden: true});

  /** @param {string} label @param {import("../core/frame.js").Frame} frame */
  constructor(label, frame) {
    const content = svg("g", {}, this.#edges, this.#nodes);
    const description = `${label}. Arrow keys pan, + and - zoom, 0 fits. The table below has the same content.`;
    this.#frame = h(
      "div",
      {class: "canvas", tabindex: 0, role: "group", "aria-label": description},
      svg("svg", {}, content),
    );
    this.#viewport = new Viewport(this.#frame, content, () => this.#fit());
    this.element = h(
      "div",
      {class: "graph"},
      this.#frame,
      h(
        "div",
        {class: "buttons"},
        this.#rearrange,
        button("+", () => this.#viewport.zoom(ZOOM_STEP), {"aria-label": "Zoom in"}),
        button("−", () => this.#viewport.zoom(1 / ZOOM_STEP), {"aria-label": "Zoom out"}),
        button("Fit", () => this.#fit()),
      ),
    );
    this.#frame.addEventListener("focusin", ({target}) => {
      if (target instanceof SVGElement && target.matches(":focus-visible"))
        this.#viewport.reveal(target.querySelector("rect, .label") ?? target);
      this.#highlight(target);
    });
    this.#frame.addEventListener("pointerover", ({target}) => this.#highlight(target));
    for (const name of ["focusout", "pointerleave"]) this.#frame.addEventListener(name, () => this.#highlight(null));
    this.#worker.onmessage = event => this.#on_layout(event.data);
    this.#worker.onerror = () => notify_error("The graph could not be drawn. The table has the same content.");
    let width = 0;
    const resizes = new ResizeObserver(() => {
      if (width !== this.element.clientWidth) requestAnimationFrame(() => this.#start_view());
      width = this.element.clientWidth;
    });
    resizes.observe(this.element);
    frame.on_close(() => {
      resizes.disconnect();
      this.#worker.terminate();
    });
  }

  /** @param {Drawing} drawing The first node is kept in view. @param {boolean} is_new Not an update of the last one. */
  show(drawing, is_new) {
    this.#drawing = drawing;
    this.element.hidden = drawing.nodes.length === 0;
    const placed = this.#placement?.boxes;
    if (drawing.nodes.length === 0) {
      this.#placement = null;
      this.#paint({boxes: new Map(), routes: new Map()});
    } else if (is_new || (this.#layouts_pending === 0 && !drawing.nodes.some(node => placed?.has(node.id)))) {
      this.#lay_out();
    } else if (this.#placement && this.#layouts_pending === 0) {
      this.#update(this.#placement);
    }
  }

  #lay_out() {
    this.#layouts_pending++;
    this.#frame.setAttribute("aria-busy", "true");
    this.#worker.postMessage(shape_of(this.#drawing));
  }

  /** @param {Placement} placement */
  #on_layout(placement) {
    if (--this.#layouts_pending > 0) return;
    this.#frame.removeAttribute("aria-busy");
    this.#update(placement);
    this.#start_view();
  }

  /** @param {Placement} before */
  #update(before) {
    const {nodes, edges} = this.#drawing;
    const placement = (this.#placement = extend(before, shape_of(this.#drawing)));
    this.#rearrange.hidden =
      nodes.every(node => placement.arranged.has(node.id)) &&
      edges.every(edge => edge.from === edge.to || placement.routes.has(edge.id));
    this.#paint(placement);
  }

  /** Keeps the elements that have not changed, and the focus. @param {Pick<Placement, "boxes" | "routes">} placement */
  #paint({boxes, routes}) {
    const before = this.#elements;
    this.#elements = new Map();
    /** @param {Element} parent @param {string} key @param {SVGElement} fresh */
    const put = (parent, key, fresh) => {
      const old = before.get(key);
      const had_focus = old === document.activeElement;
      before.delete(key);
      if (old?.hasAttribute("data-near")) fresh.toggleAttribute("data-near");
      if (old?.isEqualNode(fresh)) return this.#elements.set(key, old);
      if (old) old.replaceWith(fresh);
      else parent.append(fresh);
      if (had_focus) fresh.focus({preventScroll: true});
      return this.#elements.set(key, fresh);
    };
    const box_of = (/** @type {string} */ id) => /** @type {import("./geometry.js").Box} */ (boxes.get(id));
    for (const node of this.#drawing.nodes) put(this.#nodes, `node ${node.id}`, node_element(node, box_of(node.id)));
    for (const edge of this.#drawing.edges) {
      const line = line_between(box_of(edge.from), box_of(edge.to), routes.get(edge.id));
      put(this.#edges, `edge ${edge.id}`, edge_element(edge, line));
    }
    for (const gone of before.values()) gone.remove();
  }

  /** Fades the edges that do not belong to the node that is pointed at. @param {EventTarget | null} target */
  #highlight(target) {
    const part = target instanceof Element ? target.closest(".node") : null;
    this.#frame.classList.toggle("pointing", part !== null && this.#drawing.edges.length >= CROWDED_EDGES_MIN);
    for (const {id, from, to} of this.#drawing.edges) {
      const parts = [`edge ${id}`, `node ${from}`, `node ${to}`].map(key => this.#elements.get(key));
      parts[0]?.toggleAttribute("data-near", part !== null && parts.includes(part));
    }
  }

  #start_view() {
    if (!this.#placement || this.element.hidden) return;
    const bounds = bounds_of(this.#placement);
    const scale = Math.max(READABLE_SCALE, this.#viewport.scale_for_width(bounds));
    const height = Math.min(Math.max(420, window.innerHeight * 0.66), bounds.height * scale + 96);
    this.#frame.style.height = `${Math.max(HEIGHT_MIN, Math.round(height))}px`;
    this.#viewport.fit(bounds, READABLE_SCALE, this.#placement.boxes.get(this.#drawing.nodes[0]?.id));
  }

  #fit() {
    if (this.#placement) this.#viewport.fit(bounds_of(this.#placement));
  }
}
