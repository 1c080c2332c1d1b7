// Pans and zooms a drawing by pointer, wheel, touch and keyboard.

/** @typedef {import("./geometry.js").Box} Box */
/** @typedef {import("./geometry.js").Point} Point */

const MARGIN = 20;
const BUTTONS_HEIGHT = 28; // beyond the margin
const SCALE_MIN = 0.1,
  SCALE_MAX = 3;
const DRAG_MIN = 4;
const KEY_STEP = 60;
export const ZOOM_STEP = 1.25;

export class Viewport {
  x = 0;
  y = 0;
  scale = 1;
  /** @type {Map<number, Point>} */
  #pointers = new Map();
  #dragged = 0;

  /** @param {HTMLElement} frame @param {SVGElement} content @param {() => void} fit */
  constructor(frame, content, fit) {
    this.frame = frame;
    this.content = content;
    frame.addEventListener("pointerdown", event => {
      if (event.button !== 0) return;
      this.#pointers.set(event.pointerId, this.#point_of(event));
      this.#dragged = 0;
    });
    frame.addEventListener("pointermove", event => this.#on_move(event));
    for (const name of /** @type {const} */ (["pointerup", "pointercancel", "pointerleave"]))
      frame.addEventListener(name, event => this.#pointers.delete(event.pointerId));
    frame.addEventListener("dragstart", event => event.preventDefault());
    // Without Ctrl the wheel scrolls the page. A touchpad's pinch comes with it.
    frame.addEventListener(
      "wheel",
      event => {
        if (!event.ctrlKey && !event.metaKey) return;
        event.preventDefault();
        this.zoom(Math.exp(-Math.max(-30, Math.min(30, event.deltaY)) / 120), this.#point_of(event));
      },
      {passive: false},
    );
    /** @type {Record<string, () => void>} */
    const keys = {
      ArrowLeft: () => this.pan(KEY_STEP, 0),
      ArrowRight: () => this.pan(-KEY_STEP, 0),
      ArrowUp: () => this.pan(0, KEY_STEP),
      ArrowDown: () => this.pan(0, -KEY_STEP),
      "+": () => this.zoom(ZOOM_STEP),
      "=": () => this.zoom(ZOOM_STEP),
      "-": () => this.zoom(1 / ZOOM_STEP),
      0: fit,
    };
    frame.addEventListener("keydown", event => {
      if (event.ctrlKey || event.metaKey || event.altKey || !Object.hasOwn(keys, event.key)) return;
      event.preventDefault();
      event.stopPropagation();
      keys[event.key]();
    });
  }

  /** @param {number} dx @param {number} dy */
  pan(dx, dy) {
    this.x += dx;
    this.y += dy;
    this.content.setAttribute("transform", `translate(${this.x} ${this.y}) scale(${this.scale})`);
  }

  /** @param {number} factor @param {Point} [around] Stays in place. */
  zoom(factor, around = {x: this.frame.clientWidth / 2, y: this.frame.clientHeight / 2}) {
    const scale = Math.max(SCALE_MIN, Math.min(SCALE_MAX, this.scale * factor));
    const change = scale / this.scale;
    this.scale = scale;
    this.pan((around.x - this.x) * (1 - change), (around.y - this.y) * (1 - change));
  }

  /** The scale at which the box fits the frame's width. @param {Box} box */
  scale_for_width(box) {
    return Math.min(1, (this.frame.clientWidth - 2 * MARGIN) / box.width);
  }

  /**
   * Shows the whole box. If that needs less than `least`, shows the part around `focus` at that scale.
   * @param {Box} box @param {number} [least] @param {Point} [focus]
   */
  fit(box, least = SCALE_MIN, focus = box) {
    const [width, height] = [this.frame.clientWidth, this.frame.clientHeight - BUTTONS_HEIGHT];
    this.scale = Math.max(least, Math.min(this.scale_for_width(box), (height - 2 * MARGIN) / box.height));
    const center = (
      /** @type {number} */ middle,
      /** @type {number} */ size,
      /** @type {number} */ room,
      /** @type {number} */ wanted,
    ) => {
      const slack = Math.max(0, (size - (room - 2 * MARGIN) / this.scale) / 2);
      return room / 2 - Math.max(middle - slack, Math.min(middle + slack, wanted)) * this.scale;
    };
    this.x = center(box.x, box.width, width, focus.x);
    this.y = BUTTONS_HEIGHT + center(box.y, box.height, height, focus.y);
    this.pan(0, 0);
  }

  /** Pans just enough to show the element. @param {Element} element */
  reveal(element) {
    const inner = element.getBoundingClientRect(),
      outer = this.frame.getBoundingClientRect();
    const missing = (/** @type {number} */ before, /** @type {number} */ after) =>
      before > 0 ? before + MARGIN : after < 0 ? after - MARGIN : 0;
    this.pan(
      missing(outer.left - inner.left, outer.right - inner.right),
      missing(outer.top - inner.top, outer.bottom - inner.bottom),
    );
  }

  /** @param {MouseEvent} event @returns {Point} */
  #point_of(event) {
    const {left, top} = this.frame.getBoundingClientRect();
    return {x: event.clientX - left, y: event.clientY - top};
  }

  /** @param {PointerEvent} event */
  #on_move(event) {
    const before = this.#pointers.get(event.pointerId);
    if (!before) return;
    const now = this.#point_of(event);
    const other = [...this.#pointers].find(([id]) => id !== event.pointerId)?.[1];
    this.#pointers.set(event.pointerId, now);
    this.#dragged += Math.hypot(now.x - before.x, now.y - before.y);
    if (this.#dragged < DRAG_MIN) return;
    // From here on the frame gets the click, so a drag that began on a link does not follow it.
    this.frame.setPointerCapture(event.pointerId);
    if (!other) return this.pan(now.x - before.x, now.y - before.y);
    const distance = (/** @type {Point} */ point) => Math.max(1, Math.hypot(point.x - other.x, point.y - other.y));
    this.zoom(distance(now) / distance(before), other);
  }
}
