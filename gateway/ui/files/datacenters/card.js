// The card of one datacenter or peer.
import {h, status, user_text} from "../core/dom.js";

/** @typedef {import("../core/dom.js").Child} Child */

/** @param {import("./facts.js").Fact} fact */
const fact_row = ({label, tone, text, details = []}) => [
  h("dt", {}, label),
  h(
    "dd",
    {},
    tone === "plain" ? user_text(text) : status(tone, user_text(text)),
    details.map(each => h("small", {class: "quiet"}, user_text(each))),
  ),
];

/**
 * @param {Child} title @param {{tone: import("./facts.js").Tone, text: string}} state
 * @param {import("./facts.js").Fact[]} facts @param {...Child} more
 */
export const site_card = (title, {tone, text}, facts, ...more) =>
  h(
    "li",
    {class: `site site-${tone}`},
    h("div", {class: "head"}, h("h3", {}, title), status(tone, text)),
    facts.length > 0 && h("dl", {}, facts.map(fact_row)),
    more,
  );
