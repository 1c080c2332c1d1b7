// The list of intentions, highest precedence first.
import {action, require_permission} from "../core/actions.js";
import {get} from "../core/api.js";
import {dialog} from "../core/dialogs.js";
import {fill, h, note, plural, status, tag, user_text} from "../core/dom.js";
import {place, set_query, take_create_request} from "../core/route.js";
import {select_field, text_field} from "../editor/controls.js";
import {entry_row, live_list, primary_notice} from "../editor/page.js";
import {open_intention, pair_title} from "./intention.js";

/** @param {import("./edit.js").Pair} pair */
const place_of = ({source, destination, peer}) => place("intentions", [source, destination], {peer});

/** @param {any} intention */
function row_of({SourceName: source, DestinationName: destination, SourcePeer: peer = "", ...intention}) {
  const href = place_of({source, destination, peer});
  const description = intention.Description ?? "";
  return {
    key: href,
    href,
    source,
    destination,
    peer,
    description,
    words: `${source} ${destination} ${peer} ${description}`,
    action: intention.Action || "l7",
    permissions: intention.Permissions?.length,
    has_jwt: Boolean(intention.JWT || intention.Permissions?.some((/** @type {any} */ each) => each.JWT)),
    precedence: intention.Precedence,
  };
}

/** @param {ReturnType<typeof row_of>} row */
function draw(row) {
  const decision =
    row.action === "l7"
      ? status("unknown", "L7")
      : row.action === "allow"
        ? status("passing", "Allow")
        : status("critical", "Deny");
  const detail = [
    `Precedence ${row.precedence}`,
    row.permissions && ` · ${plural(row.permissions, "permission")}`,
    row.description && [" · ", user_text(row.description)],
  ];
  return entry_row(row.href, pair_title(row), detail, [row.has_jwt && tag("JWT"), " ", decision]);
}

async function create() {
  const names = h("datalist", {id: "service-names"});
  // Suggestions only: an intention may name a service that is not registered.
  get("catalog/services").then(
    services =>
      fill(
        names,
        ["*", ...Object.keys(services ?? {})]
          .filter(name => !name.endsWith("-sidecar-proxy"))
          .map(value => h("option", {value})),
      ),
    () => {},
  );
  const options = {list: names.id, hint: "A service's name, or * for all."};
  const [source, destination] = [text_field("Source", "", options), text_field("Destination", "", options)];
  const peer = text_field("Source peer", "", {hint: "Only for a source in a peered cluster."});
  source.input.required = destination.input.required = true;
  const submit = () => require_permission({resource: "intention", segment: destination.read().trim()});
  if (
    await dialog("Create an intention", [source.element, destination.element, names, peer.element], {
      action: "Continue",
      submit,
    })
  )
    location.hash = place_of({
      source: source.read().trim(),
      destination: destination.read().trim(),
      peer: peer.read().trim(),
    });
}

/** @param {import("../core/route.js").Route} here @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open(here, frame) {
  const [source, destination] = here.parts;
  if (source && destination) return open_intention({source, destination, peer: here.query.get("peer") ?? ""}, frame);
  if (take_create_request()) create();
  const {select} = select_field(
    "Action",
    [
      ["", "All actions"],
      ["allow", "Allow"],
      ["deny", "Deny"],
      ["l7", "L7 permissions"],
    ],
    here.query.get("action") ?? "",
  );
  const {count, show, view} = live_list(frame, {
    path: "connect/intentions",
    noun: ["intention", "intentions"],
    rows_of: intentions => intentions.map(row_of).sort((a, b) => b.precedence - a.precedence),
    keep: row => !select.value || row.action === select.value,
    draw,
  });
  select.setAttribute("aria-label", "Show action");
  select.addEventListener("change", () => {
    set_query({action: select.value});
    show();
  });
  const head = h(
    "div",
    {class: "head"},
    h("h2", {}, "Intentions"),
    count,
    select,
    action("Create intention", create, {class: "primary"}),
  );
  const rule = note("The first intention that matches a connection decides. Without one, the default policy does.");
  return {...view, element: h("section", {}, head, rule, primary_notice("Intentions").element, view.list.whole)};
}
