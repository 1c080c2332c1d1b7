// Form controls whose values survive unchanged unless the user edits them.
import {button, field, fill, h} from "../core/dom.js";

/** @typedef {import("../core/dom.js").Child} Child */

/**
 * A line of text. A browser drops line breaks from it, so the given value is kept until it is edited.
 * @param {string} label @param {string} [value]
 * @param {{hint?: Child, placeholder?: string, list?: string}} [options]
 */
export function text_field(label, value = "", {hint, ...attributes} = {}) {
  const input = h("input", {autocomplete: "off", spellcheck: "false", ...attributes});
  input.value = value;
  const shown = input.value;
  return {element: field(label, input, hint), input, read: () => (input.value === shown ? value : input.value)};
}

/**
 * @param {string} label
 * @param {[value: string, name: string][]} options
 * @param {string} value
 * @param {Child} [hint]
 */
export function select_field(label, options, value, hint) {
  const select = h(
    "select",
    {},
    options.map(([each, name]) => h("option", {value: each}, name)),
  );
  select.value = value;
  return {element: field(label, select, hint), select, read: () => select.value};
}

/** @param {string} label @param {boolean | undefined} checked */
export function checkbox(label, checked) {
  const input = h("input", {type: "checkbox", checked});
  return {element: h("label", {class: "checkbox"}, input, h("span", {}, label)), input, read: () => input.checked};
}

/** @param {string[] | null | undefined} names @param {Child} [hint] */
export function datacenters_field(names, hint) {
  const {element, read} = text_field("Datacenters", names?.join(", "), {placeholder: "All", hint});
  return {
    element,
    read: () =>
      read()
        .split(/[\s,]+/)
        .filter(Boolean),
  };
}

/**
 * Rows that can be added and removed.
 * @template T
 * @param {{legend: string, noun: string, ordered?: boolean, hint?: Child}} options
 * @param {T[] | null | undefined} items
 * @param {(item: T | undefined) => {element: Child, read: () => T}} make_row
 */
export function repeated({legend, noun, ordered, hint}, items, make_row) {
  const list = h(ordered ? "ol" : "ul", {});
  /** @type {WeakMap<Element, () => T>} */
  const readers = new WeakMap();
  /** @param {() => Element | null} change Returns what gets the focus. */
  const edit = change => () => {
    /** @type {HTMLElement | null} */ (change())?.focus();
    list.dispatchEvent(new Event("input", {bubbles: true}));
  };
  /** @param {T} [item] */
  function row(item) {
    const {element, read} = make_row(item);
    const up = button(
      "Move up",
      edit(() => (made.previousElementSibling?.before(made), up)),
      {class: "move-up"},
    );
    const remove = button(
      "Remove",
      edit(() => (made.remove(), add)),
      {"aria-label": `Remove ${noun}`},
    );
    const made = h("li", {});
    fill(made, h("div", {class: "inline"}, element), h("div", {class: "buttons"}, ordered && up, remove));
    readers.set(made, read);
    return made;
  }
  /** @type {HTMLButtonElement} */
  const add = button(
    `Add ${noun}`,
    edit(() => list.appendChild(row()).querySelector("input, select")),
    {class: "add"},
  );
  fill(list, (items ?? []).map(row));
  return {
    element: h(
      "fieldset",
      {class: "repeated"},
      h("legend", {}, legend),
      hint && h("small", {class: "quiet"}, hint),
      list,
      add,
    ),
    read: () => [...list.children].flatMap(each => readers.get(each)?.() ?? []),
  };
}
