/** Makes `moldau-client/browser`. It imports nothing, so a server can send the ES module to browsers as it is. */
import { browserModule } from "../browser-module.ts";
import type { Files } from "./code.ts";

/** The module's path in `dist`, without an extension. */
export const BROWSER_MODULE = "live/browser";

const asModule = { types: "./browser.d.mts", default: "./browser.mjs" };

/** With `module-sync`, `require.resolve` names the file for browsers too. Jest needs CommonJS. */
export const BROWSER_EXPORT = {
  import: asModule,
  "module-sync": asModule,
  default: { types: "./browser.d.ts", default: "./browser.js" },
};

export function browserFiles(): Files {
  const types = `export * from "./types/moldau/${BROWSER_MODULE}.js";\n`;
  return {
    "browser.mjs": browserModule("esm"),
    "browser.js": browserModule("cjs"),
    "browser.d.mts": types,
    "browser.d.ts": types,
  };
}
