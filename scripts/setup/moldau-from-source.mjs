// For `node --import`: resolves "moldau" to the sources, so that programs in the clone import it as users do.
import { registerHooks } from "node:module";

const entries = {
  moldau: "../../src/index.ts",
  "moldau/client": "../../src/client/index.ts",
  "moldau/kafkajs": "../../src/kafkajs/index.ts",
  "moldau/live": "../../src/live/index.ts",
  "moldau/browser": "../../src/live/browser.ts",
  "moldau/postgres": "../../src/postgres/index.ts",
  "moldau/streams": "../../src/streams/index.ts",
  "moldau/testing": "../../src/testing/index.ts",
  "moldau/protocol": "../../src/protocol/index.ts",
};

registerHooks({
  resolve(specifier, context, next) {
    const entry = entries[specifier];
    return entry === undefined
      ? next(specifier, context)
      : { url: new URL(entry, import.meta.url).href, shortCircuit: true };
  },
});
