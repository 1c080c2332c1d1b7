// Keyboard shortcuts.
import {dialog} from "../core/dialogs.js";
import {by_id, h} from "../core/dom.js";
import {place} from "../core/route.js";
import {views} from "../views.js";

const sequence_ms = 1500;

export function show_shortcuts() {
  const rows = [
    ["/", "Search, or filter the list"],
    ["j, k", "Next or previous row"],
    ["Enter", "Open the row"],
    ["Esc", "Go back, or clear the search"],
    ...Object.values(views).flatMap(each => (each.letter ? [[`g ${each.letter}`, each.name]] : [])),
    ["?", "Show these shortcuts"],
  ];
  dialog(
    "Shortcuts",
    h(
      "dl",
      {},
      rows.map(([keys, what]) => [h("dt", {}, h("kbd", {}, keys)), h("dd", {}, what)]),
    ),
  );
}

/**
 * @param {{list: () => import("../core/list.js").List<any> | undefined,
 *   go_back: () => void, on_search: (is_submitted?: boolean) => void}} shell
 */
export function listen_for_shortcuts(shell) {
  const search = /** @type {HTMLInputElement} */ (by_id("search"));
  let g_pressed = -Infinity;

  /** @param {KeyboardEvent} event */
  function in_search(event) {
    const {key} = event;
    if (key !== "Escape" && key !== "Enter") return;
    event.preventDefault();
    search.blur();
    const list = shell.list();
    if (key === "Enter") return list ? list.open() : shell.on_search(true);
    search.value = "";
    shell.on_search();
  }

  document.addEventListener("keydown", event => {
    const {key} = event;
    const target = /** @type {HTMLElement} */ (event.composedPath()[0]); // an editor may be in a shadow root
    if (target === search) return event.isComposing || in_search(event);
    if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented) return;
    if (target.isContentEditable || target.closest("input, textarea, select, dialog, [role=textbox]")) return;
    const list = shell.list();
    const view =
      event.timeStamp - g_pressed < sequence_ms && Object.keys(views).find(each => views[each].letter === key);
    g_pressed = key === "g" && !view ? event.timeStamp : -Infinity;
    if (view) location.hash = place(view);
    else if (key === "/") search.focus();
    else if (key === "?") show_shortcuts();
    else if (list && (key === "j" || key === "ArrowDown")) list.move(1);
    else if (list && (key === "k" || key === "ArrowUp")) list.move(-1);
    else if (list && key === "Enter" && !target.closest("a, button, summary")) list.open();
    else if (key === "Escape") shell.go_back();
    else return;
    event.preventDefault();
  });
}
