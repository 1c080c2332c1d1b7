// Draws the difference between two texts.
import {h, note, plural} from "../core/dom.js";
import {line_diff} from "./line_diff.js";

const lines_max = 2000;
const signs = {added: "+", removed: "−", same: ""};
const elements = /** @type {const} */ ({added: "ins", removed: "del", same: "span"});

/** Control characters and those that reorder text could hide a change. @param {string} line */
export function visible(line) {
  const text = line
    .replace(/\n$/, "")
    .replace(/(?!\t)[\p{Cc}\p{Bidi_Control}\u200b\u2028\u2029\ufeff]/gu, character => {
      const code = character.charCodeAt(0);
      return code < 32 ? String.fromCharCode(0x2400 + code) : `<U+${code.toString(16).toUpperCase().padStart(4, "0")}>`;
    });
  return text || " ";
}

/**
 * @param {string} before @param {string} after
 * @param {string} [marker] The line after which the editor's text starts, and with it the numbering.
 */
export function diff(before, after, marker) {
  const [old_start, new_start] = [before, after].map(text => (marker ? text.split("\n").indexOf(marker) + 1 : 0));
  if (before === after) return note(after ? "There is no difference." : "The value is empty.");
  const lines = line_diff(before, after);
  const count = (/** @type {string} */ kind) => lines.filter(line => line.kind === kind).length;
  const shows_final_newline = before !== "" && after !== "" && before.endsWith("\n") !== after.endsWith("\n");
  const rows = lines.slice(0, lines_max).map(({kind, text, number}) => {
    if (kind === "skipped") return h("div", {class: "skipped"}, `${text} unchanged lines`);
    const in_editor = number - (kind === "removed" ? old_start : new_start);
    const end = shows_final_newline && !text.endsWith("\n") && h("i", {}, " (no final newline)");
    return h(
      "div",
      {class: kind},
      h("span", {class: "number"}, in_editor > 0 && in_editor),
      h("span", {class: "sign"}, signs[kind]),
      h(elements[kind], {}, visible(text), end),
    );
  });
  return h(
    "div",
    {},
    note(
      `${plural(count("added"), "line")} added, ${count("removed")} removed.`,
      lines.length > lines_max && ` Only the first ${lines_max} lines are shown.`,
    ),
    h("div", {class: "diff", role: "group", "aria-label": "Changes", tabindex: 0}, rows),
  );
}
