// Finding instances by ID or address. The servers do it, so no list of all instances is transferred.
import {part} from "../core/api.js";

const typing_pause_ms = 250;

/** Letters and digits stay, and all else is escaped, so the text ends neither the pattern nor the string.
 * @param {string} literal */
const escaped = literal => literal.replace(/[^A-Za-z0-9]/gu, each => `\\x{${each.codePointAt(0)?.toString(16)}}`);

/** The health API's `filter` parameter for the instances of a node. @param {string} node */
export const node_filter = node => `filter=${part(`Node.Node matches \`(?i)^${escaped(node)}$\``)}`;

/** The API's `filter` parameter for instances that contain `text`, which may be ADDRESS:PORT. @param {string} text */
export function instance_filter(text) {
  /** @param {string} literal */
  const pattern = literal => `\`(?i)${escaped(literal)}\``;
  /** @param {string} literal */
  const at = literal =>
    `(ServiceAddress matches ${pattern(literal)} or (ServiceAddress == "" and Address matches ${pattern(literal)}))`;
  const [, ipv6, host, port] = /^(?:\[(.+)\]|([^:]+)):([1-9]\d{0,4})$/.exec(text) || [];
  const with_port = port ? ` or (${at(ipv6 || host)} and ServicePort == ${port})` : "";
  return `filter=${part(`ServiceID matches ${pattern(text)} or ${at(text)}${with_port}`)}`;
}

/**
 * Returns a function that runs `search` once the user has paused typing.
 * @param {import("../core/frame.js").Frame} frame @param {() => unknown} search
 */
export function after_typing(frame, search) {
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  frame.on_close(() => clearTimeout(timer));
  return () => {
    clearTimeout(timer);
    timer = setTimeout(search, typing_pause_ms);
  };
}
