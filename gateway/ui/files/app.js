// The shell: opens the view that the URL names, and connects navigation, search and banners to it.
import {forget_permissions} from "./core/actions.js";
import {files_root} from "./core/config.js";
import {confirm} from "./core/dialogs.js";
import {button, by_id, card, fill, h, link, note} from "./core/dom.js";
import {Frame} from "./core/frame.js";
import {cluster, follow_status} from "./core/live.js";
import {here, parse_route, place, set_query} from "./core/route.js";
import {session} from "./core/session.js";
import {Timeline} from "./core/timeline.js";
import {update_times} from "./core/times.js";
import {show_banners} from "./shell/banners.js";
import {current_hash, initial_url} from "./shell/consul_urls.js";
import {follow_datacenter} from "./shell/header.js";
import {show_navigation} from "./shell/navigation.js";
import {listen_for_shortcuts} from "./shell/shortcuts.js";
import {views} from "./views.js";

const search = /** @type {HTMLInputElement} */ (by_id("search"));

/** @type {import("./core/frame.js").View | null} */
let view = null;
/** @type {Frame | null} */
let frame = null;
/** @type {Timeline} */
let timeline;
/** @type {string | null} The datacenter that the header and the timeline follow. */
let followed = null;
/** Whether the search field has text that no view has taken yet. The user can type before this script runs. */
let is_search_pending = search.value !== "";

// -- History --

/** @type {Map<number, {top: number, selected: string | null}>} Where the user was in each entry of the history. */
const positions = new Map();
/** The number of the history entry that is shown; the first one of this page is 0. */
let entry = history.state?.entry ?? 0;

function entry_of_url() {
  if (history.state?.entry === undefined) history.replaceState({entry: entry + 1}, "");
  return history.state.entry;
}

let may_discard = false;

// The URL has changed already. With unsaved text, go back to it first, so that cancelling leaves nothing changed.
function on_hash_change() {
  const steps = entry_of_url() - entry;
  if (steps === 0) return;
  if (may_discard || !view?.unsaved?.()) {
    is_search_pending = false;
    return open_view();
  }
  // Ask only after that: a browser drops one of two overlapping traversals.
  window.addEventListener("hashchange", () => confirm_leaving(steps), {once: true});
  history.go(-steps);
}

/** @param {number} steps Through the history, to where the user wants to go. */
async function confirm_leaving(steps) {
  const options = {action: "Discard", danger: true};
  may_discard = await confirm("Discard unsaved changes?", "Your changes have not been saved.", options);
  if (may_discard) history.go(steps);
}

// Input can overtake the hashchange event. It is meant for the new view.
function catch_up() {
  if (!view?.unsaved?.()) on_hash_change();
}

function go_back() {
  if (entry > 0) history.back();
  else location.hash = place(views[here.view]?.of || "now");
}

// -- Views --

/** @type {Map<string, Promise<unknown>>} */
const style_sheets = new Map();

/** @param {string} name */
function load_style(name) {
  const load = () =>
    new Promise(resolve =>
      document.head.append(h("link", {rel: "stylesheet", href: files_root + name, onload: resolve, onerror: resolve})),
    );
  if (!style_sheets.has(name)) style_sheets.set(name, load());
  return style_sheets.get(name);
}

/** @param {Frame} own @returns {Promise<import("./core/frame.js").View | null>} Null if the user has moved on. */
async function load_view(own) {
  if (!Object.hasOwn(views, here.view))
    return {element: card("Page not found", note("There is no such view. ", link(place("now"), "Go to the overview")))};
  const {load, styles = []} = views[here.view];
  try {
    const [module] = await Promise.all([load(), ...styles.map(load_style)]);
    return own.closed ? null : module.open(here, own);
  } catch (error) {
    console.error(error);
    return {
      element: card(
        "This view could not be loaded",
        h(
          "p",
          {},
          button("Reload", () => location.reload()),
        ),
      ),
    };
  }
}

function close_view() {
  positions.set(entry, {top: window.scrollY, selected: view?.list?.selected ?? null});
  for (const each of document.querySelectorAll("dialog")) each.close();
  frame?.close();
  view?.close?.();
  view?.list?.close();
  view = null;
  may_discard = false;
}

function follow_route() {
  show_navigation();
  if (followed === here.dc) return;
  followed = here.dc;
  follow_status();
  timeline?.close();
  timeline = new Timeline(() => view?.redraw?.());
  follow_datacenter(timeline);
}

async function open_view() {
  close_view();
  entry = entry_of_url();
  history.replaceState(history.state, "", current_hash(location.hash));
  Object.assign(here, parse_route(location.hash));
  forget_permissions();
  follow_route();
  const main = by_id("view");
  if (main.contains(document.activeElement)) main.focus({preventScroll: true});
  fill(main); // no button of the previous view may act in the new datacenter
  if (!is_search_pending) set_search(here.query.get("q") || "");
  const own = (frame = new Frame(timeline, {changed: () => show_banners(frame), reopen: open_view}));
  show_banners(own);
  const opened = await load_view(own);
  if (!opened || own.closed) return;
  view = opened;
  search.placeholder = view.search || "Search everything";
  fill(main, view.element);
  window.scrollTo(0, 0);
  if (view.list) view.list.restored = positions.get(entry) || null;
  if (is_search_pending) on_search();
  else view.filter?.(search.value);
}

// -- Search --

/** An assignment would move the caret and end a composition. @param {string} text */
function set_search(text) {
  if (search.value !== text) search.value = text;
}

/** @param {boolean} [is_submitted] With unsaved text, only Enter asks to leave: the dialog would take the next keys. */
function on_search(is_submitted = false) {
  const text = search.value;
  catch_up();
  set_search(text);
  is_search_pending = !view;
  if (view?.filter) {
    set_query({q: text});
    view.filter(text);
  } else if (view && text && (is_submitted || !view.unsaved?.())) {
    location.hash = place("search", "", {q: text});
    catch_up();
  }
}

search.addEventListener("input", () => on_search());
window.addEventListener("keydown", catch_up, {capture: true});
listen_for_shortcuts({list: () => view?.list, go_back, on_search});
window.addEventListener("hashchange", on_hash_change);
window.addEventListener("beforeunload", event => view?.unsaved?.() && event.preventDefault());
cluster.addEventListener("status", () => show_banners(frame));
session.addEventListener("verified", () => show_banners(frame));
// Nothing that the previous token could read stays on the screen, except unsaved text.
session.addEventListener("change", () => {
  if (view?.unsaved?.()) return;
  followed = null;
  open_view();
});
history.scrollRestoration = "manual";
history.replaceState({entry}, "", initial_url());
open_view();
setInterval(update_times, 1000);
