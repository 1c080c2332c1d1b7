// The route of the KV store: a folder, or one key.
import * as folder from "./kv/folder.js";
import * as key from "./key.js";

export const open = (here, frame) =>
  here.name === "" || here.name.endsWith("/") ? folder.open(here, frame) : key.open(here, frame, folder.path_links(here.name));
