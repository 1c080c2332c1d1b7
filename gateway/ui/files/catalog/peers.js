// What the views of imported services share.
import {part} from "../core/api.js";
import {fill, h} from "../core/dom.js";
import {with_query} from "../core/http.js";
import {duration} from "../core/times.js";

/** @param {string} path @param {string} peer Empty for the datacenter's own catalog. */
export const of_peer = (path, peer) => with_query(path, peer && `peer=${part(peer)}`);

/** A notice that shows itself while imported data is not kept current. */
export function peer_notice() {
  const element = h("p", {class: "callout", hidden: true});
  /** @param {import("../core/http.js").Meta} meta */
  const update = ({peer_age: age}) => {
    element.hidden = age === null;
    fill(element, `The peer is disconnected. This is what it reported ${duration((age || 0) * 1000)} ago.`);
  };
  return {element, update};
}
