// JSON that keeps 64-bit integers: those that a number cannot hold exactly are BigInts.

const string_or_number = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;
// Random, so that no string in the data can be taken for a number.
const mark = `bigint-${crypto.getRandomValues(new Uint32Array(3)).join("-")}:`;

/** @param {string} text @returns {any} */
export function parse_json(text) {
  const plain = JSON.parse(text);
  if (!/(?:^|[\s:,[])-?\d{16}/.test(text)) return plain;
  const marked = text.replace(string_or_number, token =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${mark}${token}"` : token,
  );
  return JSON.parse(marked, (_, value) =>
    typeof value === "string" && value.startsWith(mark) ? BigInt(value.slice(mark.length)) : value,
  );
}

/** @param {unknown} value @param {number} [indent] @returns {string} */
export function stringify_json(value, indent) {
  const marked = JSON.stringify(value, (_, each) => (typeof each === "bigint" ? `${mark}${each}` : each), indent);
  return marked.replace(new RegExp(`"${mark}(-?\\d+)"`, "g"), "$1");
}
