// provider.mjs SETTINGS: npm's oidc-provider, with a login form that takes any password. Runs in the folder of its node_modules.
import {createServer} from "node:http";
import {createRequire} from "node:module";
import process from "node:process";
import {text} from "node:stream/consumers";
import {URLSearchParams} from "node:url";

const {issuer, port, clients, people, skew_s} = JSON.parse(process.argv[2]);
const real_now = Date.now;
Date.now = () => real_now() + 1000 * skew_s;
const {default: Provider} = await import(createRequire(`${process.cwd()}/`).resolve("oidc-provider"));

const provider = new Provider(issuer, {
  clients,
  claims: {openid: ["sub"], email: ["email"], groups: ["groups", "team"]},
  features: {devInteractions: {enabled: false}},
  findAccount: (_, id) => ({accountId: id, claims: () => ({sub: id, ...people[id]})}),
});
const serve = provider.callback();

async function log_in(request, response) {
  const {params} = await provider.interactionDetails(request, response);
  if (request.method === "GET") {
    response.setHeader("Content-Type", "text/html");
    return response.end('<form method="post"><input name="username" aria-label="Username"><button>Sign in</button></form>');
  }
  const accountId = new URLSearchParams(await text(request)).get("username");
  const grant = new provider.Grant({accountId, clientId: params.client_id});
  grant.addOIDCScope(params.scope);
  const accepted = {login: {accountId}, consent: {grantId: await grant.save()}};
  const refused = {error: "access_denied", error_description: "No such person"};
  return provider.interactionFinished(request, response, people[accountId] ? accepted : refused);
}

createServer((request, response) => (request.url.startsWith("/interaction/") ? log_in : serve)(request, response)).listen(
  port,
  "127.0.0.1",
);
