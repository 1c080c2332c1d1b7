// Short causes and authors, from the text of timeline entries. Pure functions.

const cause_length_max = 80;
const uuid = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
const uuids = new RegExp(uuid, "gi");

/** @type {[RegExp, string][]} The first match wins. `$1` is its group. */
const known_causes = [
  [/^TTL expired/, "TTL expired"],
  [/^HTTP [A-Z]+ \S+: (\d{3})\b/, "HTTP $1"],
  [/^gRPC \S+ serving status: (\w+)/, "gRPC $1"],
  [/^(?:TCP|UDP) connect \S+: Success|^gRPC check \S+: success/, "connected"],
  [/^Agent alive and reachable|^All checks passing|^Maintenance mode is enabled .* no reason was provided/, ""],
  [/^Agent not live or unreachable/, "agent unreachable"],
  [/connection refused/i, "connection refused"],
  [/connection reset/i, "connection reset"],
  [/: (no such host|no route to host|network is unreachable)/, "$1"],
  [/i\/o timeout|context deadline exceeded|^Timed out \(/, "timed out"],
  [/x509: certificate has expired/, "certificate expired or not yet valid"],
  [/x509: /, "certificate rejected"],
  [/": EOF$/, "connection closed"],
  [/^rpc error: code = (\w+)/, "gRPC $1"],
];

/** Not JSON.parse(): the servers keep only the first 256 bytes. @param {string} json */
function message_in(json) {
  for (const name of ["error", "message", "reason", "status"]) {
    const found = new RegExp(`"${name}"\\s*:\\s*"((?:[^"\\\\]|\\\\.)+)`, "i").exec(json);
    if (found) return found[1].replace(/\\n.*/, "").replace(/\\(["\\/])/g, "$1");
  }
  return "";
}

/** "HTTP 503". Output of an unknown form is cut to its first line, without JSON and UUIDs. @param {string} output */
export function short_cause(output) {
  const text = output.trim().replace(/^(Aliased check ".*?" failing: )+/, "");
  const [line] = text.split("\n", 1);
  for (const [pattern, cause] of known_causes) {
    const found = pattern.exec(line);
    if (found) return cause.replace("$1", found[1]);
  }
  const json = text.search(/(\[\s*)?\{\s*"/);
  const parts = json >= 0 && json <= line.length ? [text.slice(0, json), message_in(text.slice(json))] : [line];
  const plain = parts.map(each => each.replace(/[\s:]+$/, "")).filter(Boolean);
  const letters = [...(plain.join(": ") || (json < 0 ? "" : "JSON output")).replace(uuids, "…")];
  return letters.length > cause_length_max ? `${letters.slice(0, cause_length_max).join("")}…` : letters.join("");
}

// See add_to_timeline() in storage/kv_history/record_change.cpp. A long description cuts off the accessor ID.
const kv_text = new RegExp(
  "^(?<keys>\\d+ keys? \\w+)? ?" +
    `(?:by (?:(?<id>${uuid})|(?<name>.*?) \\(${uuid}\\)|(?<cut>.*?)(?: \\([0-9a-f-]*)?$))?` +
    "(?<is_limited>; see `troupe kv history` for the next writes)?(?:: (?<message>.*))?$",
  "is",
);

/**
 * The parts of "2 keys changed by Alice (ACCESSOR): Raise the limit".
 * @param {string} text
 * @returns {{keys: string, author: string, message: string, is_limited: boolean}}
 */
export function kv_details(text) {
  const {keys = "", id, name, cut, message = "", is_limited} = kv_text.exec(text)?.groups ?? {message: text};
  // A login appends its metadata to the description, as JSON.
  const author = id ? `token ${id.slice(0, 8)}` : (name ?? cut ?? "").replace(/: \{".*/s, "");
  return {keys, author, message, is_limited: Boolean(is_limited)};
}
