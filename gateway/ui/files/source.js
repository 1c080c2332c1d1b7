// For the views that do not use core/ yet.
import {read, write} from "./core/api.js";
import {set_token, token as secret} from "./core/session.js";
import {datacenter, place} from "./core/route.js";
export {key_path, part} from "./core/api.js";
export const token = {get: secret, set: set_token};
export const ask = async (path, how = {}) => (await read(path, {token: how.secret})).body;
export const ask_text = async (path, {method, body}) => String(await write(method, path, body));
export const adapted = module => ({open: (here, frame) => module.open(here, Object.assign(Object.create(frame), {
  place, of_datacenter: path => path, trouble: error => frame.report("", {error}), since: frame.timeline, rerun: frame.reopen,
  own: () => ({own: datacenter(), dns: {}}), watch: (path, take, shape) => shape === "lost" ? () => {} : frame.watch(path, take, {shape})}))});
