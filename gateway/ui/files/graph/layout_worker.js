// A layout can take several hundred milliseconds, so it runs off the main thread.
import {lay_out} from "./layout.js";

self.addEventListener("message", event => self.postMessage(lay_out(event.data)));
