// The connection to the worker that all tabs share. It starts while the other modules are loading.

const workers = {queries: "worker.js", layout: "../graph/layout_worker.js"};
/** @param {keyof typeof workers} name */
const createScriptURL = name => new URL(workers[name], import.meta.url).href;
const policy = /** @type {any} */ (window).trustedTypes?.createPolicy("troupe", {createScriptURL});
/** The Content-Security-Policy allows no other workers. @param {keyof typeof workers} name @returns {string} */
export const worker_url = name => (policy ?? {createScriptURL}).createScriptURL(name);
const address = worker_url("queries");
/** @type {WorkerOptions} */
const options = {type: "module", name: "troupe"};

function connect() {
  try {
    return new SharedWorker(address, options).port;
  } catch {
    return new Worker(address, options);
  }
}

export const port = connect();
