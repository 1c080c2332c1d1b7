// Elements from names, attributes and children. What servers and users wrote only ever becomes text:
// nothing here or elsewhere makes HTML of it.

const drawings = "http://www.w3.org/2000/svg";

function fill(made, attributes, children) {
  for (const [name, value] of Object.entries(attributes || {})) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith("on")) made.addEventListener(name.slice(2), value);
    else made.setAttribute(name, value === true ? "" : value);
  }
  made.append(...children.flat(Infinity).filter(child => child !== null && child !== undefined && child !== false));
  return made;
}

export const h = (name, attributes, ...children) => fill(document.createElement(name), attributes, children);
export const svg = (name, attributes, ...children) =>
  fill(document.createElementNS(drawings, name), attributes, children);

// Text of somebody else: its direction, whatever it is, ends with it.
export const said = (text, more) => h("bdi", more, text ?? "");

export const byId = id => document.getElementById(id);

// Text whose addresses can be followed, to pages only.
export function linked(text) {
  const parts = String(text ?? "").split(/(https?:\/\/[^\s<>"']+)/);
  return h("bdi", {}, parts.map((part, i) =>
    i % 2 ? h("a", {href: part, target: "_blank", rel: "noopener noreferrer"}, part) : part));
}

export const link = (place, ...children) => h("a", {href: place}, ...children);

export const button = (name, press, more) => h("button", {type: "button", onclick: press, ...more}, name);

// Changes something: it is off while there is no leader.
export const act = (name, press, more) =>
  button(name, press, {"data-acts": true, disabled: document.body.dataset.leader === "none", ...more});

// Draws anew what has changed of an element's parts. What was opened or closed, selected or focused stays so.
export function redraw(element, ...parts) {
  const fresh = h("div", {}, parts);
  const before = new Map([...element.querySelectorAll("details[data-key]")].map(each => [each.dataset.key, each]));
  for (const each of fresh.querySelectorAll("details[data-key]")) {
    const was = before.get(each.dataset.key);
    if (was?.className === each.className) each.open = was.open;  // of what fails now what it says is shown
  }
  const inside = () => [...element.querySelectorAll("a, button, summary")];
  const focused = inside().indexOf(document.activeElement);
  const now = [...fresh.childNodes];
  now.forEach((part, i) => {
    const old = element.childNodes[i];
    if (!old) element.append(part);
    else if (!old.isEqualNode(part)) old.replaceWith(part);
  });
  while (element.childNodes.length > now.length) element.lastChild.remove();
  if (focused >= 0 && !element.contains(document.activeElement)) inside()[focused]?.focus({preventScroll: true});
}

export const card = (title, ...inside) => h("section", {}, title && h("h2", {}, title), ...inside);

export function table(heads, rows, none) {
  if (rows.length === 0) return h("p", {class: "quiet"}, none);
  return h("table", {},
    h("thead", {}, h("tr", {}, heads.map(head => h("th", {scope: "col"}, head)))),
    h("tbody", {}, rows.map(cells => h("tr", {}, cells.map((cell, i) => h("td", {"data-head": heads[i]}, cell))))));
}

// "1 instance", "2 instances".
export const some = (count, what) => `${count} ${what}${count === 1 ? "" : "s"}`;

export const status = (word, text) => h("span", {class: `status ${word}`}, text || word);

export {copy, notify as tell} from "./core/dialogs.js";
import {confirm, prompt} from "./core/dialogs.js";
export const question = async (text, {action, wants, value}) =>
  wants ? prompt(text, {action, label: wants, value}) : await confirm(text, "", {action}) ? "" : null;
