// Checks with their notes and output. Those that fail come first, and are open.
import {h, linked, quiet, status, user_text} from "../core/dom.js";
import {by_text, rank} from "../core/health.js";
import {ago, at} from "../core/times.js";

/** @param {string} time */
export const since_text = time => time && [`since ${at(time)}, `, ago(time)];

/**
 * @param {import("../core/health.js").Check[]} checks
 * @param {import("../core/timeline.js").Timeline | null} timeline Null for imported checks.
 * @param {string} [within] Tells them from the same checks elsewhere in the view.
 */
export function check_list(checks, timeline, within = "") {
  const sorted = [...checks].sort((a, b) => rank[a.Status] - rank[b.Status] || by_text(a.Name, b.Name));
  return sorted.map(check =>
    h(
      "details",
      {open: check.Status !== "passing", class: `check ${check.Status}`, "data-key": `${within}/${check.CheckID}`},
      h(
        "summary",
        {},
        status(check.Status),
        " ",
        user_text(check.Name),
        " ",
        quiet(
          within && !check.ServiceID && "node check ",
          check.of_sidecar && "sidecar check ",
          since_text(timeline?.of_check(check) || ""),
        ),
      ),
      check.Notes && h("p", {}, linked(check.Notes)),
      h("pre", {dir: "auto", tabindex: "0"}, check.Output || (timeline ? "No output." : "Peers do not export output.")),
    ),
  );
}
