// Export and import of a folder.
import {key_path, part, read} from "../core/api.js";
import {confirm, dialog, notify, notify_error} from "../core/dialogs.js";
import {button, field, h, plural, user_text} from "../core/dom.js";
import {key_field} from "../core/names.js";
import {datacenter} from "../core/route.js";
import {checkbox, text_field} from "../editor/controls.js";
import {Plan} from "./plan.js";

/** @typedef {import("../core/frame.js").Frame} Frame */

const file_bytes_max = 32 * 2 ** 20; // Base64, indentation and UTF-16 around the 4 MiB of one change
const export_timeout_ms = 120000;

// On demand: its syntax check loads the editor, which a folder does not need.
const file_format = () => import("./export_file.js");

/** @param {string} name @param {string} text */
function download(name, text) {
  const href = URL.createObjectURL(new Blob([text], {type: "application/json"}));
  h("a", {href, download: name}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

/** One request, so the file has the keys of one moment. @param {string} folder @param {Frame} frame */
async function export_folder(folder, frame) {
  const {body, filtered, stale} = await read(`kv/${key_path(folder)}?recurse`, {timeout_ms: export_timeout_ms});
  if (frame.closed) return;
  const doubt = filtered
    ? "ACLs hide keys of this folder from you"
    : stale && "The server that responded may be out of date";
  if (!body?.length) throw new Error(`${doubt || "This folder has no keys"}. Nothing was exported.`);
  const count = plural(body.length, "key");
  const warning = `${doubt}, so the file will have only the ${count} that could be read. Do not use it as a backup.`;
  if (doubt && !(await confirm("Export an incomplete folder?", warning, {action: `Export ${count}`}))) return;
  const name = [datacenter(), ...(folder.match(/[\p{L}\p{N}_]+/gu) ?? ["keys"])].join("-").slice(0, 100);
  const {format_export} = await file_format();
  download(`${name}${doubt ? ".incomplete" : ""}.json`, format_export(body));
  notify(doubt ? `Exported only ${count}: the file is incomplete` : `Exported ${count}`);
}

/** Not an action(): it needs no leader. @param {string} folder @param {Frame} frame */
export function export_button(folder, frame) {
  /** @type {Promise<unknown> | null} */
  let running = null;
  const run = () => export_folder(folder, frame).catch(notify_error);
  return button("Export", () => (running ??= run().then(() => (running = null))));
}

/** @param {File | undefined} file @param {string} pasted */
async function input_text(file, pasted) {
  if (!file && !pasted.trim()) throw new Error("Choose a file, or paste its text.");
  if (!file) return pasted;
  if (file.size > file_bytes_max)
    throw new Error("The file is too large for one change. Import one subfolder at a time.");
  const bytes = await file.arrayBuffer().catch(() => {
    throw new Error("The file cannot be read. If it has changed, choose it again.");
  });
  return (await file_format()).decode_file(new Uint8Array(bytes));
}

/**
 * The entries of an apply, moved from the folder `source` to `folder`.
 * @param {import("./export_file.js").Exported[]} exported @param {string} source @param {string} folder
 */
function moved(exported, source, folder) {
  return exported.map(({key, ...value}) => {
    if (!key.startsWith(source))
      throw new Error(`The key ${key} is not under ${source}. To copy another folder, enter it as "Exported from".`);
    return {...key_field(folder + key.slice(source.length)), ...value};
  });
}

/** @param {string} folder @param {Frame} frame */
export async function import_folder(folder, frame) {
  // The one that was used last counts.
  const file = h("input", {type: "file", onchange: () => (pasted.value = "")});
  /** @type {HTMLTextAreaElement} */
  const pasted = h("textarea", {rows: 7, spellcheck: "false", oninput: () => (file.value = "")});
  const source = text_field("Exported from", folder, {
    hint: "In each key's name, this folder is replaced by the open one.",
  });
  const prune = checkbox("Delete keys that the file lacks", false);
  const form = h(
    "div",
    {class: "import"},
    h(
      "p",
      {},
      "Takes a file from Export or ",
      h("code", {}, "troupe kv export"),
      ". Nothing is written before the preview.",
    ),
    field("File", file),
    field("Or paste its text", pasted),
    source.element,
    prune.element,
  );

  /** @type {() => Promise<boolean>} */
  let review = async () => false;
  const submit = async () => {
    const {parse_export} = await file_format();
    const exported = parse_export(await input_text(file.files?.[0], pasted.value));
    const Entries = moved(exported, source.read().replace(/[^/]$/, "$&/"), folder);
    const Prune = prune.read();
    const plan = new Plan(`kv-apply?prefix=${part(folder)}`, {Entries, Prune}, "Nothing differs from the file.");
    if (frame.closed) return;
    await plan.dry_run();
    const expired = exported.filter(each => Date.parse(each.ExpiresAt ?? "") <= Date.now()).length;
    const text = [
      `Import a file with ${plural(Entries.length, "key")} into `,
      user_text(folder || "the top folder"),
      ` in ${datacenter()}, as one change.`,
      expired > 0 && ` Expired, and so taken as deleted: ${plural(expired, "key")}.`,
    ];
    review = async () => {
      if (!plan.is_empty)
        return plan.confirm("Import these changes?", text, {action: "Import", danger: Prune, done: "Changed"});
      notify(plan.unchanged);
      return true;
    };
  };
  // Cancelling the preview returns to the form.
  while (!frame.closed && (await dialog("Import keys", form, {action: "Preview", wide: true, submit})))
    if (frame.closed || (await review())) return;
}
