// Logging in and out, and noticing that the token has expired or been deleted.
import {ApiError, get, message_of, query} from "../core/api.js";
import {acls_enabled} from "../core/config.js";
import {dialog, notify_error} from "../core/dialogs.js";
import {button, by_id, field, fill, h, user_text} from "../core/dom.js";
import {session, set_token, token} from "../core/session.js";
import {begin_sso, end_sso, finish_sso, sso_methods} from "./sso.js";

const verify_every_ms = 15000;

/** Whether the agent has said that it does not know the session's token. */
export let is_rejected = false;
let description = "";
let is_verifying = false;

/** @param {unknown} error */
const is_unknown_token = error => error instanceof ApiError && error.reason === "token_not_found";

/** Throws if the token is not valid. @param {string} secret @returns {Promise<string>} What to call it. */
async function identify(secret) {
  const options = {token: secret, dc: "", timeout_ms: 10000};
  try {
    const self = await get("acl/token/self", options);
    if (!self) throw new ApiError(403, "ACL not found");
    return self.Description || self.AccessorID.slice(0, 8);
  } catch {
    // The agent recovery token is valid, but is not stored on the servers.
    await query("internal/acl/authorize", [{Resource: "agent", Access: "read"}], options);
    return "Logged in";
  }
}

function sso_buttons() {
  const [element, problem] = [h("div", {class: "providers"}), h("p", {class: "critical", role: "alert"})];
  /** @param {import("./sso.js").Method} method */
  const button_for = method =>
    button(`Log in with ${method.DisplayName || method.Name}`, () =>
      begin_sso(method.Name).catch(error => fill(problem, message_of(error))),
    );
  // Without the list, as under older servers, a token still works.
  sso_methods().then(
    all => all.length && fill(element, all.map(button_for), problem),
    () => {},
  );
  return element;
}

function log_out() {
  if (!is_rejected) end_sso(token()).catch(error => notify_error(`The token is still valid: ${message_of(error)}`));
  set_token("");
}

export function log_in() {
  const input = h("input", {type: "password", required: true, autocomplete: "off"});
  const submit = async () => {
    const secret = input.value.trim();
    const invalid = new Error("This token is not valid. Enter its secret ID, not its accessor ID.");
    if (!/^[\x21-\x7e]+$/.test(secret)) throw invalid;
    await identify(secret).catch(error => {
      throw is_unknown_token(error) ? invalid : error;
    });
    set_token(secret);
  };
  const hint = "The secret ID of an ACL token. This browser keeps it for all tabs until you log out.";
  return dialog("Log in", [sso_buttons(), field("Token", input, hint)], {action: "Log in", submit});
}

function draw() {
  fill(
    by_id("account"),
    token() && user_text(is_rejected ? "Invalid token" : description, {class: "quiet"}),
    token() ? button("Log out", log_out) : button("Log in", log_in, {class: "primary"}),
  );
  session.dispatchEvent(new Event("verified"));
}

async function verify() {
  const secret = token();
  if (!secret || is_verifying) return;
  is_verifying = true;
  const outcome = await identify(secret).catch(error => error);
  is_verifying = false;
  if (secret !== token()) return void verify();
  const before = [is_rejected, description].join();
  if (typeof outcome === "string") [is_rejected, description] = [false, outcome];
  else if (is_unknown_token(outcome)) is_rejected = true;
  if (before !== [is_rejected, description].join()) draw();
}

function start() {
  is_rejected = false;
  description = "";
  draw();
  verify();
}

if (acls_enabled) {
  session.addEventListener("change", start);
  session.addEventListener("rejected", () => is_rejected || verify());
  setInterval(() => document.hidden || verify(), verify_every_ms);
  start();
  finish_sso().catch(notify_error);
}
