// The health filter and sort order of a list, both kept in the URL.
import {h} from "../core/dom.js";
import {by_text, rank} from "../core/health.js";
import {here, set_query} from "../core/route.js";

/**
 * A select whose value is a parameter of the URL. The first option is the default, and has an empty value.
 * @param {string} label @param {string} parameter @param {[value: string, text: string][]} options
 * @param {() => void} changed
 */
export function choice(label, parameter, options, changed) {
  const onchange = () => {
    set_query({[parameter]: select.value});
    changed();
  };
  const chosen = here.query.get(parameter);
  const select = h(
    "select",
    {"aria-label": label, onchange},
    options.map(([value, text]) => h("option", {value, selected: value === chosen}, text)),
  );
  return select;
}

/** @param {() => void} changed @param {[string, string][]} [more] */
export const health_choice = (changed, more = []) =>
  choice(
    "Health",
    "health",
    [
      ["", "Any health"],
      ["failing", "Critical or warning"],
      ["critical", "Critical"],
      ["warning", "Warning"],
      ["passing", "Passing"],
      ...more,
    ],
    changed,
  );

/** @param {string} status @param {string} wanted A value of health_choice(). */
export const has_health = (status, wanted) =>
  !wanted || status === wanted || (wanted === "failing" && (status === "critical" || status === "warning"));

/** @param {() => void} changed @param {[string, string][]} [more] */
export const sort_choice = (changed, more = []) =>
  choice("Sort", "sort", [["", "Worst first"], ["name", "Name A–Z"], ["-name", "Name Z–A"], ...more], changed);

/**
 * @template {{name: string, status: string}} T
 * @param {string} sort A value of sort_choice().
 * @param {(a: T, b: T) => number} [by_impact] Orders rows of the same health.
 * @param {(row: T) => number} [instances]
 * @returns {(a: T, b: T) => number}
 */
export function order(sort, by_impact = () => 0, instances = () => 0) {
  if (sort === "name") return (a, b) => by_text(a.name, b.name);
  if (sort === "-name") return (a, b) => by_text(b.name, a.name);
  if (sort === "instances") return (a, b) => instances(b) - instances(a) || by_text(a.name, b.name);
  return (a, b) => rank[a.status] - rank[b.status] || by_impact(a, b) || by_text(a.name, b.name);
}

/** "3" or "3 of 7". @param {number} shown @param {number} all */
export const count_text = (shown, all) => (shown === all ? String(all) : `${shown} of ${all}`);
