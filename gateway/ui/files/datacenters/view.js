// Federated datacenters and peers: #/datacenters.
import {h} from "../core/dom.js";
import {federation_section} from "./federation.js";
import {peers_section} from "./peers.js";

/** @param {import("../core/route.js").Route} _here @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export const open = (_here, frame) => ({element: h("div", {}, federation_section(frame), peers_section(frame))});
