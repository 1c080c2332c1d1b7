// A page of the built-in manual. It reads only as much Markdown as the manual uses, and makes no HTML of text.
import {files_root} from "../core/config.js";
import {external_link, fill, h, link, note, table} from "../core/dom.js";
import {place} from "../core/route.js";

const root = `${files_root}manual/`;

/** @param {string} text @param {string} page @returns {import("../core/dom.js").Child[]} */
function inline(text, page) {
  return text.split(/(`[^`]+`|\*\*[^*]+\*\*|!?\[[^\]]+\]\([^)]+\))/).map((piece, i) => {
    if (i % 2 === 0) return piece;
    if (piece.startsWith("`")) return h("code", {}, piece.slice(1, -1));
    if (piece.startsWith("*")) return h("strong", {}, inline(piece.slice(2, -2), page));
    const [words, target] = piece.slice(piece.indexOf("[") + 1, -1).split("](");
    const label = inline(words, page);
    if (target.startsWith("https://")) return external_link(target, label);
    const [file, section] = new URL(target, root + page).href.split("#");
    if (!file.startsWith(root) || !file.endsWith(".md")) return label; // elsewhere in the source tree
    return link(place("manual", file.slice(root.length).split("/"), {section}), label);
  });
}

/** @param {string} text A heading, table, list or paragraph. @param {string} page */
function block(text, page) {
  const [, depth, title] = text.match(/^(#+) (.*)/) ?? [];
  if (depth) {
    const anchor = title.toLowerCase().replace(/[^\w -]/g, "");
    return h(depth === "#" ? "h2" : "h3", {"data-section": anchor.replaceAll(" ", "-")}, inline(title, page));
  }
  if (text.startsWith("|")) {
    const [heads, , ...rows] = text.split("\n").map(line => line.split(/(?<!\\)\|/).slice(1, -1));
    const cells = rows.map(row => row.map(cell => inline(cell.replaceAll("\\|", "|"), page)));
    return table(
      heads.map(head => head.replaceAll("`", "").trim()),
      cells,
      "",
    );
  }
  return text
    .split(/\n *(?=- |\d+\. )/)
    .map(each => h("p", {class: /^(-|\d+\.) /.test(each) && "item"}, inline(each.replace(/^-/, "•"), page)));
}

/** @param {string} text @param {string} page */
const render = (text, page) =>
  text.split(/^ *```.*$/m).map((part, i) => {
    if (i % 2) return h("pre", {class: "command"}, part.slice(1));
    return part.split(/\n\s*\n/).map(each => each.trim() && block(each.trim(), page));
  });

/**
 * @param {import("../core/route.js").Route} here
 * @returns {import("../core/frame.js").View}
 */
export function open({name, query}) {
  const page = name || "README.md";
  const element = h("section", {class: "manual"}, note("Loading…"));
  async function load() {
    const response = /^[\w/-]+\.md$/.test(page) && (await fetch(root + page));
    // Any other name gets index.html.
    if (!response || !response.ok || !response.headers.get("Content-Type")?.startsWith("text/plain"))
      return fill(element, note("The manual has no such page."));
    fill(element, render(await response.text(), page));
    element.querySelector(`[data-section="${CSS.escape(query.get("section") ?? "")}"]`)?.scrollIntoView();
  }
  load().catch(() => fill(element, note("Could not be loaded.")));
  return {element};
}
