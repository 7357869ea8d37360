// For `node --import`: resolves "moldau" to the sources, so that programs in the clone import it as users do.
import { mkdirSync, renameSync, writeFileSync } from "node:fs";
import { createRequire, registerHooks } from "node:module";

const entries = {
  moldau: "../../src/index.ts",
  "moldau/client": "../../src/libraries/client/index.ts",
  "moldau/kafkajs": "../../src/libraries/kafkajs/index.ts",
  "moldau/live": "../../src/libraries/live/index.ts",
  "moldau/postgres": "../../src/libraries/postgres/index.ts",
  "moldau/streams": "../../src/libraries/streams/index.ts",
  "moldau/testing": "../../src/testing/index.ts",
  "moldau/protocol": "../../src/common/protocol/index.ts",
};

/** Servers send this module to browsers, so it must be one file, as in the package. */
function bundleForBrowsers() {
  const { browserModule } = createRequire(import.meta.url)("../build/browser-module.ts");
  const file = new URL("../../.cache/moldau-browser.js", import.meta.url);
  const draft = new URL(`${file.href}.${process.pid}`);
  mkdirSync(new URL(".", file), { recursive: true });
  writeFileSync(draft, browserModule());
  renameSync(draft, file);
  return file.href;
}

registerHooks({
  resolve(specifier, context, next) {
    if (specifier === "moldau/browser") entries[specifier] ??= bundleForBrowsers();
    const entry = entries[specifier];
    return entry === undefined
      ? next(specifier, context)
      : { url: new URL(entry, import.meta.url).href, shortCircuit: true };
  },
});
