// The lines that differ between two texts, with some context.
import {diffArrays} from "../vendor/editor.js";

/**
 * @typedef {object} DiffLine
 * @property {"added" | "removed" | "same" | "skipped"} kind
 * @property {string} text with its line end; for "skipped", the number of lines
 * @property {number} number in the old text if it is removed, otherwise in the new one
 */

const context = 3;
const timeout_ms = 500;

/** @param {string} text */
const lines_of = text => text.match(/[^\n]*\n|[^\n]+/g) ?? [];

/** @param {string} before @param {string} after @returns {DiffLine[]} */
export function line_diff(before, after) {
  const [old_lines, new_lines] = [lines_of(before), lines_of(after)];
  // Two long texts with little in common take quadratic time; they are shown as replaced.
  const parts = diffArrays(old_lines, new_lines, {timeout: timeout_ms}) ?? [
    {value: old_lines, removed: true, added: false},
    {value: new_lines, added: true, removed: false},
  ];
  /** @type {DiffLine[]} */
  const lines = [];
  let [old_number, new_number] = [1, 1];
  parts.forEach(({value, added, removed}, index) => {
    const kind = added ? "added" : removed ? "removed" : "same";
    const first = removed ? old_number : new_number;
    const head = kind !== "same" ? value.length : index === 0 ? 0 : context;
    const tail = index === parts.length - 1 ? 0 : context;
    const skipped = value.length - head - tail;
    value.forEach((text, i) => {
      if (skipped < 2 || i < head || i >= head + skipped) lines.push({kind, text, number: first + i});
      else if (i === head) lines.push({kind: "skipped", text: String(skipped), number: 0});
    });
    if (!added) old_number += value.length;
    if (!removed) new_number += value.length;
  });
  return lines;
}
