// Records the threads and WebAssembly modules that a node starts, because it continues silently without some of them.
const { appendFileSync } = require("node:fs");
const path = require("node:path");
const threads = require("node:worker_threads");

const record = (line) => appendFileSync("/run/moldau/observed", `${line}\n`);

threads.Worker = class extends threads.Worker {
  constructor(entry, options) {
    super(entry, options);
    this.on("online", () => record(path.basename(String(entry))));
    this.on(require("node:events").errorMonitor, (error) => record(`failed: ${error}`));
  }
};

WebAssembly.Instance = class extends WebAssembly.Instance {
  constructor(module) {
    super(module);
    record(`WebAssembly: ${Object.keys(this.exports).join(" ")}`);
  }
};
