// One config entry in the editor.
import {action} from "../core/actions.js";
import {part, write} from "../core/api.js";
import {h, link, note, quiet, redraw, status, user_text} from "../core/dom.js";
import {parse_json, stringify_json} from "../core/json.js";
import {place} from "../core/route.js";
import {Draft} from "../editor/draft.js";
import {Editor} from "../editor/editor.js";
import {heading, primary_notice} from "../editor/page.js";
import {impact_of} from "../intentions/impact.js";
import {kinds, permission_for, template_of} from "./kinds.js";

/** What the API returns for a secret that the token may not read. The editor shows it for any private key. */
const hidden = "<hidden>";
const set_by_servers = ["CreateIndex", "ModifyIndex", "Hash", "Status"];
const chain_kinds = ["service-router", "service-splitter", "service-resolver"];

/**
 * A copy with each value replaced; undefined drops a field. Free-form settings stay as they are.
 * @param {any} value @param {(leaf: unknown) => unknown} replace @returns {any}
 */
function map_typed_values(value, replace) {
  if (Array.isArray(value)) return value.map(each => map_typed_values(each, replace));
  if (typeof value !== "object" || value === null) return replace(value);
  const is_free_form = (/** @type {string} */ name) => /^(config|arguments)$/i.test(name) && value[name] !== null;
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [name, is_free_form(name) ? each : map_typed_values(each, replace)]),
  );
}

/** The servers read a JSON number as a double, as Consul does, but a string of digits exactly. @param {unknown} leaf */
const exact = leaf => (typeof leaf === "bigint" && BigInt(Number(leaf)) !== leaf ? String(leaf) : leaf);

/** @param {any} entry */
function text_of(entry) {
  const shown = Object.fromEntries(Object.entries(entry).filter(([name]) => !set_by_servers.includes(name)));
  if (shown.Kind === "inline-certificate" && shown.PrivateKey) shown.PrivateKey = hidden;
  return `${stringify_json(
    map_typed_values(shown, leaf => leaf ?? undefined),
    2,
  )}\n`;
}

/** The servers accept any case and snake_case. @param {object} entry @param {string} name In lower case. */
const spellings = (entry, name) => Object.keys(entry).filter(key => key.replaceAll("_", "").toLowerCase() === name);

/**
 * The body of the write. Throws if the text is not this entry: the check-and-set would protect another one.
 * @param {string} text Valid JSON. @param {string} kind @param {string} name @param {any} stored
 */
function body_of(text, kind, name, stored) {
  const entry = text.trim() ? parse_json(text) : null;
  if (typeof entry !== "object" || !entry || Array.isArray(entry)) throw new Error("a config entry is a JSON object.");
  for (const [field, value] of kind === "mesh"
    ? [["Kind", kind]]
    : [
        ["Kind", kind],
        ["Name", name],
      ]) {
    const keys = spellings(entry, field.toLowerCase());
    if (keys.length !== 1 || String(entry[keys[0]]).toLowerCase() !== value.toLowerCase())
      throw new Error(`${field} must be "${value}" here. For another entry, use "Create entry" in the list.`);
  }
  if (kind === "service-intentions" && entry.Sources?.some?.((/** @type {any} */ source) => source?.LegacyID))
    throw new Error(
      "these intentions have IDs of the legacy API. Edit them under Intentions, or remove all Legacy fields.",
    );
  const placeholders = spellings(entry, "privatekey").filter(key => entry[key] === hidden);
  for (const key of kind === "inline-certificate" ? placeholders : []) {
    if (!stored || stored.PrivateKey === hidden) throw new Error(`replace ${hidden} with the private key.`);
    entry[key] = stored.PrivateKey;
  }
  return map_typed_values(entry, exact);
}

/** For an entry whose Envoy extensions or protocol change. @param {any} entry @param {any} stored */
function extension_warning(entry, stored) {
  const [key] = spellings(entry, "envoyextensions");
  const summary = (/** @type {any} */ of, /** @type {any} */ list) =>
    stringify_json([of?.Protocol, of?.Config?.protocol, map_typed_values(list ?? [], leaf => leaf ?? undefined)], 0);
  if (!entry[key]?.length || summary(entry, entry[key]) === summary(stored, stored?.EnvoyExtensions)) return null;
  return h(
    "div",
    {class: "callout error", role: "alert"},
    h("strong", {}, "This change can close sidecars"),
    h(
      "p",
      {},
      "A sidecar that cannot run a protective extension closes its listeners: the built-in proxy, and Envoy if the " +
        "extension needs HTTP and the protocol is TCP.",
    ),
  );
}

/** Of an API gateway or a route. @param {any} entry */
const conditions_of = entry =>
  (entry?.Status?.Conditions ?? []).map((/** @type {any} */ {Type, Status, Message, Reason, Resource}) => {
    const is_good = (Status === "True") !== (Type === "Conflicted");
    const subject = [Resource?.Name, Resource?.SectionName].filter(Boolean).join(" / ");
    return h(
      "p",
      {},
      status(is_good ? "passing" : "critical", `${Type}: ${Status}`),
      " ",
      user_text(Message || Reason),
      " ",
      subject && quiet(user_text(subject)),
    );
  });

/** @param {string} kind @param {string} name @param {import("../core/frame.js").Frame} frame
 *  @returns {import("../core/frame.js").View} */
export function open_entry(kind, name, frame) {
  const {summary = ""} = kinds.get(kind) ?? {};
  const needs = permission_for(kind, name);
  const path = `config/${part(kind)}/${part(name)}`;
  const editor = new Editor("Config entry");
  const [conditions, delete_slot] = [h("div", {}), h("span", {})];
  const primary = primary_notice("Config entries");
  const warning = ["The ", kind, " entry ", user_text(name), " will be deleted in all datacenters."];
  /** @type {any} */
  let stored = null;
  /** @type {Draft} */
  const draft = new Draft(frame, {
    noun: "config entry",
    needs,
    can_create: true,
    editor,
    buttons: delete_slot,
    load: entry => editor.load(text_of(entry ?? template_of(kind, name)), "json"),
    show: entry => {
      stored = entry;
      redraw(conditions, conditions_of(entry).length > 0 && h("h3", {}, "Status"), conditions_of(entry));
      redraw(delete_slot, entry && action("Delete", () => draft.remove(warning), {needs, class: "danger"}));
    },
    text: () => editor.text,
    text_of,
    check: entry => {
      const problem = editor.check();
      if (problem) throw new Error(`${problem}. The editor takes JSON; troupe config write also takes HCL.`);
      body_of(editor.text, kind, name, entry);
      return null;
    },
    impact: is_removal =>
      kind === "service-intentions"
        ? impact_of(is_removal ? {Kind: kind, Name: name} : body_of(editor.text, kind, name, null))
        : !is_removal &&
          kind.endsWith("-defaults") &&
          Promise.resolve(extension_warning(body_of(editor.text, kind, name, null), stored)),
    write: entry => write("PUT", `config?cas=${entry?.ModifyIndex ?? 0}`, body_of(editor.text, kind, name, entry)),
    remove: entry => write("DELETE", `${path}?cas=${entry.ModifyIndex}`),
    removed: () => (location.hash = place("config", kind)),
  });
  primary.dc.then(dc => draft.follow({path, dc}));
  const about = note(
    summary,
    kind === "inline-certificate" && ` Leave ${hidden} in place to keep the stored private key.`,
    chain_kinds.includes(kind) && [" ", link(place("routing", name), "Show the routing")],
  );
  return {
    element: h(
      "section",
      {},
      heading(
        [
          [place("config"), "Config entries"],
          [place("config", kind), kind],
        ],
        user_text(name),
      ),
      about,
      primary.element,
      draft.element,
      conditions,
    ),
    unsaved: () => draft.unsaved,
  };
}
