// Finds the first syntax error in JSON, HCL, YAML or hexadecimal text.
import {parseYaml} from "../vendor/editor.js";

/** @typedef {"text" | "json" | "hcl" | "yaml" | "hex"} Language */
/** @typedef {{offset: number, message: string}} Problem */

const max_depth = 500;

class SyntaxProblem extends Error {
  /** @param {number} offset @param {string} message */
  constructor(offset, message) {
    super(message);
    this.offset = offset;
  }
}

class Scanner {
  /** @param {string} text @param {RegExp} blank what may stand between tokens; sticky, like all patterns here */
  constructor(text, blank) {
    this.text = text;
    this.blank = blank;
    this.offset = text.startsWith("\ufeff") ? 1 : 0;
    this.match(blank);
  }

  /** @param {RegExp} pattern */
  match(pattern) {
    pattern.lastIndex = this.offset;
    const found = pattern.exec(this.text);
    if (found) this.offset = pattern.lastIndex;
    return found;
  }

  /** Consumes a token and the blanks after it. @param {RegExp} pattern */
  take(pattern) {
    return Boolean(this.match(pattern) && this.match(this.blank));
  }

  get at_end() {
    return this.offset >= this.text.length;
  }

  /** @param {string} what @returns {never} */
  expected(what) {
    throw new SyntaxProblem(this.offset, `expected ${what}${this.at_end ? ", but the text ends" : ""}`);
  }

  /** @param {number} depth */
  check_depth(depth) {
    if (depth > max_depth) throw new SyntaxProblem(this.offset, "nested too deeply");
  }
}

/** @param {Scanner} input */
function json_string(input) {
  if (!input.match(/"/y)) return false;
  // eslint-disable-next-line no-control-regex
  while (input.match(/[^"\\\u0000-\u001f]+|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4}/y));
  return input.take(/"/y) || input.expected(input.text[input.offset] === "\\" ? "a valid escape" : "a closing quote");
}

/** @param {Scanner} input @param {number} depth */
function json_value(input, depth) {
  input.check_depth(depth);
  if (input.take(/\{/y)) {
    if (input.take(/\}/y)) return;
    do {
      if (!json_string(input)) input.expected("a name in double quotes");
      if (!input.take(/:/y)) input.expected('":"');
      json_value(input, depth + 1);
    } while (input.take(/,/y));
    if (!input.take(/\}/y)) input.expected('"," or "}"');
  } else if (input.take(/\[/y)) {
    if (input.take(/\]/y)) return;
    do json_value(input, depth + 1);
    while (input.take(/,/y));
    if (!input.take(/\]/y)) input.expected('"," or "]"');
  } else if (!json_string(input) && !input.take(/true|false|null|-?(0|[1-9]\d*)(\.\d+)?([eE][-+]?\d+)?/y)) {
    input.expected("a value");
  }
}

/** @param {string} text */
function check_json(text) {
  const input = new Scanner(text, /[ \t\r\n]*/y);
  json_value(input, 0);
  if (!input.at_end) input.expected("the end of the text");
}

/** @param {Scanner} input */
function hcl_string(input) {
  if (!input.match(/"/y)) return false;
  const escape = /\\([abfnrtv\\"]|[0-7]{3}|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8})/y;
  for (;;) {
    if (input.match(/\$\{/y)) {
      for (let open = 1; open > 0; ) {
        const brace = input.match(/[^{}]*([{}])/y) ?? input.expected('"}" to close "${"');
        open += brace[1] === "{" ? 1 : -1;
      }
    } else if (!input.match(/[^"\\\n$]+|\$/y) && !input.match(escape)) {
      break;
    }
  }
  return input.take(/"/y) || input.expected(input.text[input.offset] === "\\" ? "a valid escape" : "a closing quote");
}

/** @param {Scanner} input @param {number} depth */
function hcl_value(input, depth) {
  input.check_depth(depth);
  const heredoc = input.match(/<<-?([\p{L}\w]+)\r?\n/uy);
  if (heredoc) {
    const body = new RegExp(`(?:[^]*?\\n)??[ \\t]*${heredoc[1]}\\r?(?:\\n|$)`, "y");
    if (!input.take(body)) input.expected(`a line with ${heredoc[1]} to end this text`);
  } else if (input.take(/\{/y)) {
    hcl_body(input, depth + 1);
  } else if (input.take(/\[/y)) {
    while (!input.take(/\]/y)) {
      hcl_value(input, depth + 1);
      if (!input.take(/,/y) && input.text[input.offset] !== "]") input.expected('"," or "]"');
    }
  } else if (
    !hcl_string(input) &&
    !input.take(/(true|false)\b|-?(0[xX][\da-fA-F]+|(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?)/y)
  ) {
    input.expected("a value, such as text in double quotes");
  }
}

/**
 * HCL version 1, as in ACL rules: attributes and blocks, without expressions.
 * @param {Scanner} input
 * @param {number} depth
 */
function hcl_body(input, depth) {
  input.check_depth(depth);
  while (depth === 0 ? !input.at_end : !input.take(/\}/y)) {
    let names = 0;
    while (hcl_string(input) || input.take(/[a-zA-Z_\u0080-\uffff][-.\w\u0080-\uffff]*/y)) ++names;
    if (names === 0) input.expected(depth === 0 ? "a name" : 'a name or "}"');
    if (names === 1 && input.take(/=/y)) hcl_value(input, depth);
    else if (input.take(/\{/y)) hcl_body(input, depth + 1);
    else input.expected(names === 1 ? '"=" or "{"' : '"{"');
    input.take(/,/y);
  }
}

/** @param {string} text */
function check_hcl(text) {
  const input = new Scanner(text, /(?:[ \t\r\n]+|(?:#|\/\/)[^\n]*|\/\*[^]*?\*\/)*/y);
  // Text that starts with a brace is HCL's JSON form. The server reads that more leniently than check_json.
  if (text[input.offset] !== "{") hcl_body(input, 0);
}

/** @param {string} text */
function check_yaml(text) {
  const [error] = parseYaml(text, {prettyErrors: false}).flatMap(document => document.errors);
  if (error) throw new SyntaxProblem(error.pos[0], error.message);
}

/** @param {string} text */
function check_hex(text) {
  const input = new Scanner(text, /\s*/y);
  while (!input.at_end) if (!input.take(/[0-9a-f]{2}/iy)) input.expected("a pair of hexadecimal digits");
}

const checks = {text: () => {}, json: check_json, hcl: check_hcl, yaml: check_yaml, hex: check_hex};

/** @param {Language} language @param {string} text @returns {Problem | null} */
export function find_problem(language, text) {
  try {
    checks[language](text);
    return null;
  } catch (error) {
    if (error instanceof SyntaxProblem) return {offset: Math.min(error.offset, text.length), message: error.message};
    // The stack of a parser or of a pattern overflowed.
    if (error instanceof RangeError) return {offset: 0, message: "too complex to check"};
    throw error;
  }
}
