// The warning for a change of intentions that would cut observed traffic. The leader decides what it cuts.
import {message_of, query} from "../core/api.js";
import {h, note, user_text} from "../core/dom.js";

/**
 * @param {object} entry The service-intentions entry after the change; without Sources, it is deleted.
 * @param {boolean} [merge] Only its Sources change, and one without Action or Permissions is deleted.
 * @returns {Promise<import("../core/dom.js").Child>}
 */
export async function impact_of(entry, merge = false) {
  try {
    const path = `internal/ui/intention-impact${merge ? "?merge" : ""}`;
    /** @type {{Cut: {Source: string, Destination: string, Reason: string}[], More: number}} */
    const {Cut, More} = await query(path, entry, {leader: true, timeout_ms: 5000});
    if (Cut.length === 0) return null;
    return h(
      "div",
      {class: "callout error", role: "alert"},
      h("strong", {}, "This change cuts observed traffic"),
      Cut.map(each =>
        h("p", {}, user_text(each.Source), " → ", user_text(each.Destination), ": ", user_text(each.Reason)),
      ),
      More > 0 && h("p", {}, `and ${More} more`),
    );
  } catch (error) {
    return note(`Its effect on traffic could not be checked: ${message_of(error)}`);
  }
}
