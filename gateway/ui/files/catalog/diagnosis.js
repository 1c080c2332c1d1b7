// What the agent finds with the checks of `troupe troubleshoot proxy`.
import {action, may, refusal, write_obstacle} from "../core/actions.js";
import {get, message_of, part} from "../core/api.js";
import {h, note, quiet, redraw, status, user_text} from "../core/dom.js";
import {at} from "../core/times.js";
import {other_pool} from "../cluster/gossip.js";

/** @typedef {{Section: string, Result: string, Text: string, Remedy: string}} Finding */

/** @type {Record<string, [state: string, label: string]>} */
const results = {ok: ["passing", "passed"], FAILED: ["critical", "failed"], "NOT RUN": ["unknown", "not checked"]};

/** @param {string} text */
export const shell_quoted = text => `'${text.replaceAll("'", "'\\''")}'`;

/** @param {string} text In which commands are between backticks. */
const with_code = text => text.split("`").map((piece, i) => (i % 2 ? h("code", {}, piece) : piece));

/** @param {Finding[]} findings */
function report(findings) {
  const count = (/** @type {string} */ result) => findings.filter(each => each.Result === result).length;
  const summary = Object.entries(results).map(([result, [, label]]) => `${count(result)} ${label}`);
  return [
    note(`At ${at(new Date().toISOString())}: ${summary.join(", ")}.`),
    findings.map(({Section: section, Result: result, Text: text, Remedy: remedy}, i) => [
      section !== findings[i - 1]?.Section && h("h4", {}, user_text(section)),
      h(
        "p",
        {class: "finding"},
        results[result] ? status(...results[result]) : quiet(result),
        user_text(text),
        remedy && quiet(with_code(remedy)),
      ),
    ]),
  ];
}

/** @param {import("./sidecars.js").Entry} entry A proxy or gateway. */
export function diagnosis({Node: {Node: node}, Service: proxy}) {
  const needs = {resource: "service", segment: proxy.Proxy?.DestinationServiceName || proxy.Service};
  const body = h("div");
  async function run() {
    redraw(body, note("Checking…"));
    const obstacle = other_pool() || write_obstacle() || (!(await may(needs)) && refusal(needs));
    if (obstacle) return redraw(body, note(`Not checked. ${obstacle}`));
    const found = get(`internal/ui/proxy-diagnosis/${part(proxy.ID)}?node=${part(node)}`).then(report);
    redraw(body, await found.catch(error => note(`Not checked. ${message_of(error)}`)));
  }
  run();
  return [
    h(
      "div",
      {class: "head spaced"},
      h("h3", {}, "Diagnosis"),
      action("Check again", run, {needs, unavailable: other_pool()}),
    ),
    body,
    note("For all checks, run this on ", user_text(node), ":"),
    h("pre", {class: "command"}, `troupe troubleshoot proxy -proxy-id=${shell_quoted(proxy.ID)}`),
  ];
}
