// Deleting a folder, or the keys that a search has found.
import {get, key_path, message_of, write} from "../core/api.js";
import {confirm, notify} from "../core/dialogs.js";
import {plural, user_text} from "../core/dom.js";
import {key_field, key_of} from "../core/names.js";
import {datacenter, here} from "../core/route.js";
import {keep_for_undo} from "./undo.js";

const undone_max = 500; // keys whose values are kept for undoing
const transaction_max = 128; // the API's limit

/** @param {number} count @param {import("../core/dom.js").Child} which */
function confirm_deletion(count, which) {
  const text = [
    `Delete ${plural(count, "key")} `,
    which,
    ` in ${datacenter()}?`,
    count > undone_max && " This cannot be undone.",
  ];
  return confirm("Delete keys", text, {action: `Delete ${plural(count, "key")}`, danger: true});
}

/** @param {string} name */
export async function delete_folder(name) {
  const {dc} = here;
  const path = `kv/${key_path(name)}`;
  const count_keys = async () => ((await get(`${path}?keys`, {dc})) || []).length;
  const count = await count_keys();
  if (dc !== here.dc || !(await confirm_deletion(count, name ? ["under ", user_text(name)] : "(the whole store)")))
    return;
  /** @type {any[] | null} */
  const entries = count <= undone_max ? (await get(`${path}?recurse`, {dc})) || [] : null;
  if ((entries?.length ?? (await count_keys())) > count)
    throw new Error("Keys were added meanwhile. Nothing was deleted.");
  await write("DELETE", `${path}?recurse`, undefined, {dc});
  keep_for_undo(entries && entries.map(entry => ({name: key_of(entry), entry})), dc);
  notify(`Deleted ${plural(entries?.length ?? count, "key")}`);
}

/** @param {string[]} names @param {string} text What they were found by. */
export async function delete_matching(names, text) {
  const {dc} = here;
  if (!(await confirm_deletion(names.length, ["matching “", user_text(text), "”"]))) return;
  /** @type {import("./undo.js").Change[]} */
  const changes = [];
  for (const name of names.length <= undone_max ? names : []) {
    const [entry] = (await get(`kv/${key_path(name)}`, {dc})) || [];
    if (entry) changes.push({name, entry});
  }
  let deleted = 0;
  try {
    while (deleted < names.length) {
      const batch = names.slice(deleted, deleted + transaction_max);
      await write(
        "PUT",
        "txn",
        batch.map(name => ({KV: {Verb: "delete", ...key_field(name)}})),
        {dc},
      );
      deleted += batch.length;
    }
  } catch (error) {
    throw new Error(`Deleted ${deleted} of ${plural(names.length, "key")}. ${message_of(error)}`);
  } finally {
    const gone = new Set(names.slice(0, deleted));
    if (deleted)
      keep_for_undo(
        changes.filter(each => gone.has(each.name)),
        dc,
      );
  }
  notify(`Deleted ${plural(deleted, "key")}`);
}
