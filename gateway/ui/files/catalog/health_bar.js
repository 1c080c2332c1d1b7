// The shares of instances by health. It only illustrates a text beside it.
import {h} from "../core/dom.js";

/** @param {[status: string, count: number][]} counts */
export function health_bar(counts) {
  const shares = counts
    .filter(([, count]) => count > 0)
    .map(([status, count]) => {
      const share = h("span", {class: status});
      share.style.flexGrow = String(count);
      return share;
    });
  return h("span", {class: "health-bar", "aria-hidden": "true"}, shares);
}
