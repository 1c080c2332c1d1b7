// Single sign-on by OIDC: the page leaves for the provider, and returns at oidc/callback.
import {get, write} from "../core/api.js";
import {ui_root} from "../core/config.js";
import {set_token} from "../core/session.js";

/** @typedef {{Name: string, DisplayName: string}} Method */

const callback_url = `${ui_root}oidc/callback`;
const key = `troupe-sso:${ui_root}`;
// A login's token is local to the agent's datacenter, and the previous token may have expired.
const own = {dc: "", token: "", leader: true, dry_run: true};

/** @returns {Promise<Method[]>} */
export const sso_methods = async () =>
  (await get("internal/ui/oidc-auth-methods", {dc: "", token: "", timeout_ms: 10000})) ?? [];

/** @param {string} method */
export async function begin_sso(method) {
  const nonce = crypto.getRandomValues(new Uint32Array(6)).join("-");
  const body = {AuthMethod: method, RedirectURI: callback_url, ClientNonce: nonce};
  const {AuthURL} = await write("POST", "acl/oidc/auth-url", body, own);
  if (!/^https?:\/\//.test(AuthURL)) throw new Error("The agent has sent no valid URL of the provider.");
  sessionStorage.setItem(key, JSON.stringify({method, nonce, view: location.hash}));
  location.assign(AuthURL);
}

/** Does nothing unless the provider has just redirected here. It restores the view's URL before it waits. */
export async function finish_sso() {
  if (location.origin + location.pathname !== callback_url) return;
  const query = new URLSearchParams(location.search);
  const begun = JSON.parse(sessionStorage.getItem(key) || "null");
  sessionStorage.removeItem(key);
  history.replaceState(null, "", ui_root + (begun?.view ?? ""));
  if (!begun) throw new Error("This tab has not begun that login. Log in again.");
  if (query.has("error"))
    throw new Error(`The provider has refused the login: ${query.get("error_description") || query.get("error")}`);
  const body = {AuthMethod: begun.method, ClientNonce: begun.nonce, State: query.get("state"), Code: query.get("code")};
  set_token((await write("POST", "acl/oidc/callback", body, own)).SecretID);
}

/** Destroys a token that a person has got by single sign-on, and leaves any other valid. @param {string} secret */
export async function end_sso(secret) {
  const options = {...own, token: secret};
  const self = await get("acl/token/self", options).catch(() => null);
  if (self?.AuthMethod && (await sso_methods()).some(each => each.Name === self.AuthMethod))
    await write("POST", "acl/logout", undefined, options);
}
