// A key's value as text for the editor, and back. What is not text is shown as hexadecimal digits.

/** @typedef {import("../editor/syntax.js").Language} Language */

/** @param {string | null | undefined} base64 */
export const from_base64 = base64 => Uint8Array.from(atob(base64 ?? ""), letter => letter.charCodeAt(0));

/** Null for invalid UTF-8 and for NUL, which marks binary data. A byte order mark is kept. @param {Uint8Array} bytes */
export function as_text(bytes) {
  try {
    return bytes.includes(0) ? null : new TextDecoder("utf-8", {fatal: true, ignoreBOM: true}).decode(bytes);
  } catch {
    return null;
  }
}

/** @param {Uint8Array} bytes */
export function as_hex(bytes) {
  const separator = (/** @type {number} */ i) => (i === bytes.length - 1 ? "" : i % 16 === 15 ? "\n" : " ");
  return Array.from(bytes, (byte, i) => byte.toString(16).padStart(2, "0") + separator(i)).join("");
}

/** @param {Language} language @param {string} text valid in that language, if it is "hex" */
export function to_bytes(language, text) {
  if (language !== "hex") return new TextEncoder().encode(text);
  return Uint8Array.from(text.match(/[0-9a-f]{2}/gi) ?? [], pair => parseInt(pair, 16));
}

/** @param {Uint8Array} bytes */
export const to_base64 = bytes => btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(""));
