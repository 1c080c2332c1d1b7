// The form for an intention's L7 permissions, and their summary as text.
import {h, note, user_text} from "../core/dom.js";
import {checkbox, repeated, select_field, text_field} from "../editor/controls.js";

const all_methods = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "CONNECT", "TRACE"];
const path_matches = {PathPrefix: "starts with", PathExact: "is", PathRegex: "matches regex"};
const header_matches = {
  Exact: "is",
  Prefix: "starts with",
  Suffix: "ends with",
  Contains: "contains",
  Regex: "matches regex",
  Present: "is present",
};

/** The field of `matches` that `object` has. @param {Record<string, string>} matches @param {any} object */
const match_of = (matches, object) => Object.entries(matches).find(([field]) => object?.[field]);

/** @param {any} object @param {object} matches */
const without = (object, matches) =>
  Object.fromEntries(Object.entries(object ?? {}).filter(([field]) => !(field in matches)));

/** @param {any} jwt */
export const describe_jwt = jwt =>
  (jwt?.Providers ?? [])
    .map((/** @type {any} */ {Name, VerifyClaims = []}) => {
      const claims = VerifyClaims.map(
        (/** @type {any} */ {Path, Value = ""}) => `${Path.join(".")} = ${JSON.stringify(Value)}`,
      );
      return claims.length > 0 ? `${Name} (${claims.join(", ")})` : Name;
    })
    .join(" or ");

/** @param {any} header */
function describe_header(header) {
  const [field, verb] = match_of(header_matches, header) ?? ["", "has no value"];
  const value = field && field !== "Present" ? ` ${JSON.stringify(header[field])}` : "";
  const text = `header ${JSON.stringify(header.Name)} ${verb}${value}${header.IgnoreCase ? " in any case" : ""}`;
  return header.Invert ? `not (${text})` : text;
}

/** @param {any} permission */
export function describe_permission({Action, HTTP: http = {}, JWT: jwt}) {
  const path = match_of(path_matches, http);
  const conditions = [
    path && `path ${path[1]} ${JSON.stringify(http[path[0]])}`,
    http.Methods?.length > 0 && `method is ${[...http.Methods].sort().join(" or ")}`,
    ...(http.Header ?? []).map(describe_header),
  ];
  return `${Action} if ${conditions.filter(Boolean).join(" and ") || "(no condition)"}${jwt ? `; JWT of ${describe_jwt(jwt)}` : ""}`;
}

/** @param {any} header */
function header_row(header = {}) {
  const [field] = match_of(header_matches, header) ?? ["Exact"];
  const name = text_field("Header name", header.Name);
  const match = select_field("Header match", Object.entries(header_matches), field);
  const value = text_field("Header value", field === "Present" ? "" : header[field]);
  const [ignore_case, invert] = [checkbox("Ignore case", header.IgnoreCase), checkbox("Invert", header.Invert)];
  const update = () => {
    value.element.hidden = match.read() === "Present";
    ignore_case.element.hidden = ["Present", "Regex"].includes(match.read());
  };
  match.select.addEventListener("input", update);
  update();
  return {
    element: [name, match, value, ignore_case, invert].map(each => each.element),
    read: () => ({
      ...without(header, header_matches),
      Name: name.read(),
      [match.read()]: match.read() === "Present" || value.read(),
      IgnoreCase: !ignore_case.element.hidden && ignore_case.read(),
      Invert: invert.read(),
    }),
  };
}

/** @param {any} permission */
function permission_row(permission = {Action: "allow", HTTP: {PathPrefix: "/"}}) {
  const http = permission.HTTP ?? {};
  const [field] = match_of(path_matches, http) ?? ["PathPrefix"];
  const decision = select_field(
    "Decision",
    [
      ["allow", "Allow"],
      ["deny", "Deny"],
    ],
    permission.Action,
  );
  const match = select_field("Path match", Object.entries(path_matches), field);
  const path = text_field("Path", http[field], {placeholder: "Any"});
  const methods = new Map(all_methods.map(method => [method, checkbox(method, http.Methods?.includes(method))]));
  const headers = repeated({legend: "Headers", noun: "header"}, http.Header, header_row);
  const read_methods = () =>
    [...new Set([...(http.Methods ?? []), ...all_methods])].filter(each => methods.get(each)?.read());
  return {
    element: [
      decision.element,
      match.element,
      path.element,
      h(
        "fieldset",
        {class: "methods"},
        h("legend", {}, "Methods ", h("small", {class: "quiet"}, "any, if none is checked")),
        [...methods.values()].map(each => each.element),
      ),
      headers.element,
      permission.JWT && note("Also needs a JWT of ", user_text(describe_jwt(permission.JWT)), "."),
    ],
    read: () => ({
      ...permission,
      Action: decision.read(),
      HTTP: {
        ...without(http, path_matches),
        [match.read()]: path.read(),
        Methods: read_methods(),
        Header: headers.read(),
      },
    }),
  };
}

/** @param {any[] | undefined} permissions */
export function permissions_field(permissions) {
  const hint =
    "The first that matches decides. If none does, the default policy decides. The destination needs an HTTP protocol.";
  return repeated({legend: "Permissions", noun: "permission", ordered: true, hint}, permissions, permission_row);
}
