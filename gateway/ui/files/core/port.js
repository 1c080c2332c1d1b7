// The connection to the worker that all tabs share. It starts while the other modules are loading.

const file = new URL("worker.js", import.meta.url).href;
const policy = /** @type {any} */ (window).trustedTypes?.createPolicy("troupe", {createScriptURL: () => file});
const address = policy ? policy.createScriptURL("") : file;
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
