// The cluster peerings of the selected datacenter.
import {action} from "../core/actions.js";
import {message_of, part, read, write} from "../core/api.js";
import {confirm, copy, dialog, notify} from "../core/dialogs.js";
import {button, card, field, h, link, note, plural, redraw, user_text} from "../core/dom.js";
import {datacenter, place} from "../core/route.js";
import {duration} from "../core/times.js";
import {problems_path} from "../catalog/problems.js";
import {site_card} from "./card.js";
import {expiry, rank_of, rated, short_duration, unknown, worst_of} from "./facts.js";

/**
 * @typedef {object} Peering
 * @property {string} Name
 * @property {string} State
 * @property {{Datacenter?: string}} [Remote]
 * @property {{ImportedServices?: string[] | null, ExportedServices?: string[] | null, RoundTripMs?: number,
 *   LagMs?: number, SyncedUntil?: string, Problem?: string, RootsExpire?: string}} [StreamStatus]
 */

/** @typedef {import("./facts.js").ProblemList} ProblemList */

const REFRESH_MS = 2000;
const NAMES_SHOWN_MAX = 200;
const needs = {resource: "peering"};

/** @type {Record<string, {tone: import("./facts.js").Tone, text: string}>} */
const STATES = {
  ACTIVE: {tone: "passing", text: "Active"},
  PENDING: {tone: "unknown", text: "Pending"},
  ESTABLISHING: {tone: "warning", text: "Establishing"},
  FAILING: {tone: "critical", text: "Failing"},
  DELETING: {tone: "unknown", text: "Deleting"},
  TERMINATED: {tone: "critical", text: "Terminated"},
};

/** @param {Peering} peering @param {boolean} is_stale @param {ProblemList | null} list */
function facts_of({Name, State, Remote, StreamStatus: stream = {}}, is_stale, list) {
  /** @type {import("./facts.js").Fact[]} */
  const facts = [];
  if (State === "PENDING") facts.push({label: "Token", tone: "plain", text: "not yet used by the peer"});
  if (stream.Problem) facts.push({label: "Problem", tone: "critical", text: stream.Problem});
  if (Remote?.Datacenter) facts.push({label: "Datacenter", tone: "plain", text: Remote.Datacenter});
  if (stream.SyncedUntil) {
    facts.push({
      label: "Imports",
      tone: "critical",
      text: `${duration(Date.now() - Date.parse(stream.SyncedUntil))} old`,
    });
  } else if (State === "ACTIVE" && (is_stale || !stream.RoundTripMs)) {
    facts.push(unknown("Replication", is_stale ? "Only a leader connects to peers" : "No heartbeat has returned yet"));
  } else if (State === "ACTIVE" && stream.RoundTripMs) {
    const lag = stream.LagMs ?? 0;
    const text = lag ? `exports are ${short_duration(lag)} behind` : "exports are up to date";
    facts.push(rated({label: "Replication", tone: "passing", text}, list, ["peering"], Name));
    facts.push({label: "Round trip", tone: "plain", text: short_duration(stream.RoundTripMs)});
  }
  if (stream.RootsExpire)
    facts.push(rated(expiry("Peer's CA", stream.RootsExpire, Date.now()), list, ["peer_certificate"], Name));
  return facts;
}

/** @param {string} key @param {string} noun @param {string[]} names @param {string} [peer] */
function service_list(key, noun, names, peer) {
  const shown = names.slice(0, NAMES_SHOWN_MAX);
  return h(
    "details",
    {"data-key": `${noun} ${key}`},
    h("summary", {}, plural(names.length, `${noun} service`)),
    h(
      "p",
      {},
      shown.map((name, i) => [i > 0 && ", ", link(place("service", name, {peer}), user_text(name))]),
      names.length > shown.length && ` and ${names.length - shown.length} more`,
      !peer && [names.length > 0 && ". ", link(place("config", ["exported-services", "default"]), "Edit the exports")],
      peer && names.length === 0 && "The peer chooses what it exports.",
    ),
  );
}

const name_input = () => h("input", {required: true, autocomplete: "off", spellcheck: "false", autocapitalize: "none"});
const NAME_HINT = "Your name for the other cluster: lower-case letters, digits and hyphens.";

async function generate_token() {
  const name = name_input();
  const addresses = h("input", {autocomplete: "off", spellcheck: "false"});
  let token = "";
  const is_made = await dialog(
    "Generate a peering token",
    [
      field("Peer name", name, NAME_HINT),
      field(
        "Server addresses",
        addresses,
        "Optional: HOST:PORT, separated by commas, if the peer must use a load balancer.",
      ),
    ],
    {
      action: "Generate",
      submit: async () => {
        const ServerExternalAddresses = addresses.value.split(/[\s,]+/).filter(Boolean);
        token = (await write("POST", "peering/token", {PeerName: name.value.trim(), ServerExternalAddresses}))
          .PeeringToken;
      },
    },
  );
  if (!is_made) return;
  await dialog("Peering token", [
    h(
      "p",
      {},
      "Establish the peering with it in the other cluster. It is a secret, works once, and is not shown again.",
    ),
    field("Token", h("textarea", {readonly: true, rows: 6}, token)),
    button("Copy", () => copy(token)),
  ]);
}

async function establish() {
  const name = name_input();
  const token = h("textarea", {required: true, rows: 6, spellcheck: "false"});
  const submit = () =>
    write("POST", "peering/establish", {PeerName: name.value.trim(), PeeringToken: token.value.trim()});
  const content = [field("Peer name", name, NAME_HINT), field("Token", token, "Generated in the other cluster.")];
  if (await dialog("Establish a peering", content, {action: "Establish", submit})) notify("Peering established");
}

/** @param {string} name */
async function remove(name) {
  const text = [
    "The peering of ",
    user_text(datacenter()),
    " with ",
    user_text(name),
    " ends, and both sides lose the services that they import. Peering again needs a new token.",
  ];
  // In a path, the names "token" and "establish" are other endpoints.
  const submit = () => write("DELETE", `peering/%7F?exact-name=${part(name)}`);
  if (await confirm("Delete the peering?", text, {action: "Delete", danger: true, submit})) notify("Peering deleted");
}

/** @param {Peering} peering @param {boolean} is_stale @param {ProblemList | null} list */
function judged(peering, is_stale, list) {
  const facts = facts_of(peering, is_stale, list);
  const own = STATES[peering.State] ?? {tone: "unknown", text: peering.State};
  return {
    peering,
    facts,
    state: {tone: worst_of([own, ...facts]), text: is_stale ? `Was ${own.text.toLowerCase()}` : own.text},
  };
}

/** @param {ReturnType<typeof judged>} peer */
function peer_card({peering: {Name, State, StreamStatus: stream}, facts, state}) {
  return site_card(
    user_text(Name),
    state,
    facts,
    service_list(Name, "imported", stream?.ImportedServices ?? [], Name),
    service_list(Name, "exported", stream?.ExportedServices ?? []),
    h(
      "div",
      {class: "buttons"},
      action("Delete", () => remove(Name), {
        needs,
        class: "danger",
        unavailable: State === "DELETING" ? "It is being deleted." : undefined,
      }),
    ),
  );
}

/** @param {import("../core/frame.js").Frame} frame */
export function peers_section(frame) {
  const message = h("div", {}, note("Loading…"));
  const cards = h("ul", {class: "sites"});
  /** @type {ProblemList | null} */
  let list = null;
  frame.watch(problems_path, body => (list = body), {on_error: () => (list = null)});
  // Polled: round-trip time and lag change without the index.
  frame.poll(async () => {
    try {
      const {body, stale} = await read("peerings", {timeout_ms: 5000});
      const peers = /** @type {Peering[]} */ (body ?? []).map(each => judged(each, stale, list));
      redraw(cards, peers.sort((a, b) => rank_of(a.state.tone) - rank_of(b.state.tone)).map(peer_card));
      redraw(message, peers.length === 0 && note(stale ? "No peers, as last known." : "No peers."));
    } catch (error) {
      redraw(cards);
      redraw(message, note("The peers are unknown: ", user_text(message_of(error))));
    }
  }, REFRESH_MS);
  return card(
    "",
    h(
      "div",
      {class: "head"},
      h("h2", {}, "Peers of ", user_text(datacenter())),
      action("Generate token", generate_token, {needs}),
      action("Establish peering", establish, {needs}),
    ),
    message,
    cards,
  );
}
