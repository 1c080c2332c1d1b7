// The file format of `troupe kv export`.
import {message_of} from "../core/http.js";
import {parse_json, stringify_json} from "../core/json.js";
import {key_of} from "../core/names.js";
import {find_problem} from "../editor/syntax.js";

/** @typedef {{key: string, Value: string, Flags: number | bigint, ExpiresAt?: string}} Exported */

const fields = ["key", "keybytes", "value", "flags", "expiresat"];
// The API's entries have these too.
const ignored_fields = ["createindex", "modifyindex", "lockindex", "session", "origin"];
const string_pattern = /"[^"\\\n]*(?:\\.[^"\\\n]*)*"/.source;

/** @param {any[]} entries As the API returns them. */
export function format_export(entries) {
  const rows = entries.map(({Key, KeyBytes, ExpiresAt, Flags, Value}) => ({
    key: Key,
    key_bytes: KeyBytes,
    expires_at: ExpiresAt,
    flags: Flags,
    value: Value ?? "",
  }));
  // No string holds a line break, so only indentation matches.
  return `${stringify_json(rows, 1).replace(/\n +/g, indent => indent.replaceAll(" ", "\t"))}\n`;
}

/** UTF-8, or UTF-16 with a byte order mark, as PowerShell writes it. @param {Uint8Array} bytes */
export function decode_file(bytes) {
  const encoding = {"255,254": "utf-16le", "254,255": "utf-16be"}[bytes.subarray(0, 2).join()] ?? "utf-8";
  try {
    return new TextDecoder(encoding, {fatal: true}).decode(bytes);
  } catch {
    throw new Error("The file is not UTF-8 or UTF-16 text. Save it as UTF-8.");
  }
}

/** JSON with the comments and trailing commas that `troupe kv import` takes too. @param {string} original */
function parse_lenient(original) {
  const blank = (/** @type {string} */ found) => (found[0] === '"' ? found : found.replace(/./g, " "));
  const text = original
    .replace(/^\ufeff/, "")
    .replace(new RegExp(`${string_pattern}|//.*|/\\*[^]*?(?:\\*/|$)`, "g"), blank)
    .replace(new RegExp(`${string_pattern}|,(?=\\s*[\\]}])`, "g"), blank);
  const line_at = (/** @type {number} */ offset) => `Line ${text.slice(0, offset).split(/\r\n?|\n/).length}`;
  if (!text.trim()) throw new Error("The input is empty.");
  if (text.includes("\0"))
    throw new Error("The file is binary, or UTF-16 without a byte order mark. Save it as UTF-8.");
  let data;
  try {
    data = parse_json(text);
  } catch {
    const {offset, message} = find_problem("json", text) ?? {offset: 0, message: "invalid syntax"};
    throw new Error(`${line_at(offset)}: ${message}. The input must be JSON, as "troupe kv export" writes it.`);
  }
  // After a forgotten "}, {", one entry would silently replace the other.
  const names = new Set();
  for (const {0: token, index} of text.matchAll(new RegExp(`${string_pattern}(?:\\s*:)?|[{}]`, "g"))) {
    if (token.length === 1) names.clear();
    if (!token.endsWith(":")) continue;
    const name = token.slice(0, -1).trim().toLowerCase();
    if (names.has(name)) throw new Error(`${line_at(index)}: ${name} occurs twice in one entry.`);
    names.add(name);
  }
  return data;
}

/** @param {unknown} text @param {string} name */
function checked_base64(text, name) {
  const digits = typeof text === "string" ? text.replace(/[\r\n]/g, "") : "?";
  if (digits.length % 4 || !/^[A-Za-z\d+/]*={0,2}$/.test(digits)) throw new Error(`"${name}" must be Base64`);
  return digits;
}

/** @param {any} item @returns {Exported} */
function parse_entry(item) {
  if (!item || typeof item !== "object" || Array.isArray(item))
    throw new Error('expected an object with "key" and "value"');
  /** @type {Record<string, any>} */
  const given = {};
  for (const [name, value] of Object.entries(item)) {
    const field = name.toLowerCase().replaceAll("_", "");
    if (fields.includes(field)) given[field] = value;
    else if (!ignored_fields.includes(field)) throw new Error(`unknown field "${name}"`);
  }
  const {key: Key, keybytes, value, expiresat} = given;
  const Flags = given.flags ?? 0;
  if (!keybytes && (typeof Key !== "string" || !Key || /\p{Cs}/u.test(Key)))
    throw new Error('"key" must be the name of a key');
  if (value === undefined) throw new Error('"value" is missing');
  if (!(typeof Flags === "bigint" || Number.isSafeInteger(Flags)) || Flags < 0 || Flags >= 2n ** 64n)
    throw new Error(`"flags" must be a whole number from 0 to ${2n ** 64n - 1n}, without quotes`);
  if (expiresat && !(/^\d{4}-\d\d-\d\dT.+(Z|[+-]\d\d:\d\d)$/.test(expiresat) && Date.parse(expiresat) > 0))
    throw new Error('"expires_at" must be a time such as 2030-01-31T12:00:00Z');
  return {
    key: key_of({Key, KeyBytes: keybytes && checked_base64(keybytes, "key_bytes")}),
    Value: checked_base64(value ?? "", "value"),
    Flags,
    ExpiresAt: expiresat || undefined,
  };
}

/** Throws an error that names the place and the cause. @param {string} text @returns {Exported[]} */
export function parse_export(text) {
  const data = parse_lenient(text);
  // PowerShell unwraps a list of one.
  const items = Array.isArray(data) ? data : (data?.key ?? data?.Key) ? [data] : null;
  if (!items)
    throw new Error(
      'The input must be a list of entries, as "troupe kv export" writes it. For nested settings, use "troupe kv apply".',
    );
  return items.map((item, i) => {
    try {
      return parse_entry(item);
    } catch (error) {
      const key = item?.key ?? item?.Key;
      throw new Error(`Entry ${i + 1}${key && typeof key === "string" ? ` (${key})` : ""}: ${message_of(error)}.`);
    }
  });
}
