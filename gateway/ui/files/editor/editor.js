// The text editor: line numbers, highlighting, and errors with their position. Text that is not edited comes back
// exactly as it was given.
import {h} from "../core/dom.js";
import * as cm from "../vendor/editor.js";
import {find_problem} from "./syntax.js";

/** @typedef {import("./syntax.js").Language} Language */

const check_delay_ms = 300;
const grammars = {text: () => [], hex: () => [], json: cm.json, hcl: cm.hcl, yaml: cm.yaml};
export const language_names = {text: "Text", json: "JSON", hcl: "HCL", yaml: "YAML", hex: "Hexadecimal"};

const {tags} = cm;
const highlighting = cm.syntaxHighlighting(
  cm.HighlightStyle.define([
    {tag: [tags.propertyName, tags.typeName, tags.keyword, tags.definition(tags.variableName)], class: "code-name"},
    {tag: [tags.string, tags.labelName], class: "code-string"},
    {tag: [tags.number, tags.bool, tags.null], class: "code-literal"},
    {tag: tags.comment, class: "code-comment"},
  ]),
);

/** Whether all line ends are LF, all are CRLF, or neither. @param {string} text */
export function line_ends_of(text) {
  if (!text.includes("\r")) return "LF";
  return /\r(?!\n)|(?<!\r)\n/.test(text) ? "mixed" : "CRLF";
}

let editors = 0;

export class Editor {
  #grammar = new cm.Compartment();
  #access = new cm.Compartment();
  #status = h("span", {id: `editor-status-${++editors}`, role: "status"});
  #note = h("span", {});
  #view = new cm.EditorView();
  /** @type {Language} */ #language = "text";
  #line_ends = "LF";
  #read_only = false;
  #timer = 0;
  #label;

  /** Edits fire "input" on `element`, and Ctrl+S submits the enclosing form. @param {string} label */
  constructor(label) {
    this.#label = label;
    this.element = h(
      "div",
      {class: "editor"},
      this.#view.dom,
      h("div", {class: "editor-footer"}, this.#status, this.#note),
    );
    this.load("", "text");
  }

  /** Replaces the text and the undo history. @param {string} text @param {Language} language */
  load(text, language) {
    if (text !== "" && text === this.text) return this.set_language(language);
    this.#language = language;
    this.#line_ends = line_ends_of(text);
    this.#note.textContent =
      {CRLF: "CRLF line ends", mixed: "Mixed line ends: ␍ is a carriage return"}[this.#line_ends] ?? "";
    const submit = () => {
      this.element.closest("form")?.requestSubmit();
      return true;
    };
    this.#view.setState(
      cm.EditorState.create({
        doc: text,
        extensions: [
          // With mixed line ends, each CR stays a character of its line.
          this.#line_ends === "mixed" ? cm.EditorState.lineSeparator.of("\n") : [],
          cm.lineNumbers(),
          cm.highlightSpecialChars(),
          cm.history(),
          cm.bracketMatching(),
          cm.search({top: true}),
          cm.highlightActiveLineGutter(),
          cm.EditorView.lineWrapping,
          highlighting,
          // Tab is not bound, so it moves the focus.
          cm.keymap.of([{key: "Mod-s", run: submit}, ...cm.defaultKeymap, ...cm.historyKeymap, ...cm.searchKeymap]),
          cm.EditorView.contentAttributes.of({
            "aria-label": this.#label,
            "aria-describedby": this.#status.id,
            tabindex: "0",
          }),
          this.#grammar.of(grammars[language]()),
          this.#access.of(cm.EditorState.readOnly.of(this.#read_only)),
          cm.EditorView.updateListener.of(update => {
            if (update.docChanged) this.#edited();
          }),
        ],
      }),
    );
    this.check();
  }

  get text() {
    const {doc} = this.#view.state;
    return doc.sliceString(0, doc.length, this.#line_ends === "CRLF" ? "\r\n" : "\n");
  }

  get language() {
    return this.#language;
  }

  /** @param {Language} language */
  set_language(language) {
    this.#language = language;
    this.#view.dispatch({effects: this.#grammar.reconfigure(grammars[language]())});
    this.check();
  }

  /** @param {boolean} read_only */
  set_read_only(read_only) {
    this.#read_only = read_only;
    this.element.classList.toggle("read-only", read_only);
    this.#view.dispatch({effects: this.#access.reconfigure(cm.EditorState.readOnly.of(read_only))});
  }

  /** Marks the first syntax error and returns its description; "" if there is none. */
  check() {
    clearTimeout(this.#timer);
    const {doc} = this.#view.state;
    const text = doc.toString();
    const problem = text.trim() === "" ? null : find_problem(this.#language, text);
    if (!problem) {
      const is_checked = text.trim() !== "" && !["text", "hex"].includes(this.#language);
      this.#mark(null, is_checked ? `Valid ${language_names[this.#language]} syntax` : "");
      return "";
    }
    const line = doc.lineAt(problem.offset);
    const message = `Line ${line.number}, column ${problem.offset - line.from + 1}: ${problem.message}`;
    this.#mark(problem.offset, message);
    return message;
  }

  /** Marks the place that a server's error names as "At LINE:COLUMN: ...". @param {string} error */
  mark_server_error(error) {
    const {doc} = this.#view.state;
    const found = /At (\d+):(\d+): (.*)/.exec(error);
    if (!found || Number(found[1]) < 1 || Number(found[1]) > doc.lines) return;
    clearTimeout(this.#timer);
    const line = doc.line(Number(found[1]));
    const offset = Math.min(line.from + Math.max(Number(found[2]) - 1, 0), line.to);
    this.#mark(offset, `Line ${line.number}, column ${found[2]}: ${found[3]}`);
  }

  /** @param {number | null} offset of an error @param {string} message */
  #mark(offset, message) {
    const {state} = this.#view;
    this.#view.dispatch(
      cm.setDiagnostics(
        state,
        offset === null
          ? []
          : [{from: offset, to: Math.min(offset + 1, state.doc.lineAt(offset).to), severity: "error", message}],
      ),
    );
    this.#view.contentDOM.setAttribute("aria-invalid", String(offset !== null));
    if (offset === null) {
      if (this.#status.textContent !== message) this.#status.textContent = message;
      return;
    }
    const go_to = () => {
      this.#view.dispatch({selection: {anchor: Math.min(offset, this.#view.state.doc.length)}, scrollIntoView: true});
      this.#view.focus();
    };
    this.#status.replaceChildren(h("button", {type: "button", class: "editor-error", onclick: go_to}, message));
  }

  #edited() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.check(), check_delay_ms);
    this.element.dispatchEvent(new Event("input", {bubbles: true}));
  }

  close() {
    clearTimeout(this.#timer);
    this.#view.destroy();
  }
}
