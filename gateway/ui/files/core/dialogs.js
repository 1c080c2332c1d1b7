// Modal dialogs and notices.
import {button, by_id, field, fill, h} from "./dom.js";
import {message_of} from "./http.js";

/** @typedef {import("./dom.js").Child} Child */

/** @type {ReturnType<typeof setTimeout> | undefined} */
let hiding;

/** @param {string} text Shown for a few seconds. */
export function notify(text) {
  const notice = by_id("notice");
  notice.className = "";
  fill(notice, text);
  clearTimeout(hiding);
  hiding = setTimeout(() => fill(notice), 6000);
}

/** @param {unknown} error Shown until it is dismissed or replaced. */
export function notify_error(error) {
  const notice = by_id("notice");
  clearTimeout(hiding);
  notice.className = "error";
  fill(
    notice,
    h("span", {}, message_of(error)),
    button("Dismiss", () => fill(notice)),
  );
}

/** @param {string} text */
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    // The clipboard API needs HTTPS or localhost.
    const source = h("textarea", {class: "hidden"}, text);
    (document.querySelector("dialog[open]") || document.body).append(source);
    source.select();
    const is_copied = document.execCommand("copy");
    source.remove();
    if (!is_copied) return notify_error("The browser does not allow copying.");
  }
  notify("Copied");
}

/**
 * @typedef {object} DialogOptions
 * @property {string} [action] The label of the submit button. Without it, there is only "Close".
 * @property {boolean} [danger]
 * @property {boolean} [wide]
 * @property {() => unknown} [submit] Runs before the dialog closes. If it throws, the dialog shows the error and stays.
 */

/**
 * Navigation cancels an open dialog, so nothing is confirmed for another view or datacenter.
 * @param {string} title @param {Child} content @param {DialogOptions} [options]
 * @returns {Promise<boolean>} Whether it was submitted.
 */
export function dialog(title, content, {action, danger, wide, submit} = {}) {
  return new Promise(resolve => {
    const problem = h("p", {class: "critical", role: "alert"});
    const accept = h("button", {type: "submit", class: danger ? "danger" : "primary"}, action);
    /** @param {boolean} is_submitted */
    const finish = is_submitted => {
      element.close();
      element.remove();
      resolve(is_submitted);
    };
    /** @param {Event} event */
    const onsubmit = async event => {
      event.preventDefault();
      accept.disabled = true;
      try {
        await submit?.();
        finish(true);
      } catch (error) {
        problem.textContent = message_of(error);
        if (!element.open) notify_error(error);
        accept.disabled = false;
      }
    };
    const buttons = h(
      "div",
      {class: "buttons"},
      action && accept,
      button(action ? "Cancel" : "Close", () => finish(false)),
    );
    const element = h(
      "dialog",
      {"aria-label": title, class: wide && "wide", onclose: () => finish(false)},
      h("form", {onsubmit}, h("h2", {}, title), h("div", {}, content), problem, buttons),
    );
    document.body.append(element);
    element.showModal();
  });
}

/**
 * @param {string} title @param {Child} text @param {DialogOptions & {action: string}} options
 * @returns {Promise<boolean>}
 */
export const confirm = (title, text, options) => dialog(title, h("p", {}, text), options);

/**
 * @param {string} title
 * @param {{action: string, label: string, value?: string, text?: Child, required?: boolean,
 *   check?: (value: string) => unknown}} options What `check` throws is shown in the dialog.
 * @returns {Promise<string | null>} Null if cancelled.
 */
export async function prompt(title, {action, label, value, text, required, check}) {
  const input = h("input", {value, required, autocomplete: "off", spellcheck: "false"});
  const submit = () => check?.(input.value);
  return (await dialog(title, [text && h("p", {}, text), field(label, input)], {action, submit})) ? input.value : null;
}
