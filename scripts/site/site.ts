/** `npm run site` */
import { join } from "node:path";
import { preview } from "vite";
import { pathInClone, readArguments, refuseUsage, root } from "../lib.ts";
import { buildSite } from "./build-site.ts";
import { commandPages } from "./command-pages.ts";
import { manualPages } from "./manual-pages.ts";

const USAGE = `Build the manual as a site with navigation and search, in .cache/site

Usage
  npm run site [-- options]

Options
  --serve       serve the site on 127.0.0.1 after the build
  --port PORT   the port of --serve; if it is in use, the next free one is taken (default: 4173)
  --base PATH   the path at which the site will be published, such as /moldau/ (default: /)
  -h, --help    print this text`;

const PORT_MAX = 65_535;

const { positionals, values } = readArguments(USAGE, {
  serve: { type: "boolean", default: false },
  port: { type: "string", default: "4173" },
  base: { type: "string", default: "/" },
});
if (positionals.length > 0) refuseUsage(`unexpected argument "${positionals[0]}"`, USAGE);
if (!/^\d+$/.test(values.port) || Number(values.port) > PORT_MAX) {
  refuseUsage(`--port takes a number from 0 to ${PORT_MAX}, not "${values.port}"`, USAGE);
}
const base = `/${values.base}/`.replaceAll(/\/+/g, "/");
if (!/^(?:\/[\w~-][\w.~-]*)*\/$/.test(base)) {
  refuseUsage(`--base takes a path such as /moldau/, not "${values.base}"`, USAGE);
}
const output = join(root, ".cache", "site");

console.log("Building the site, which takes about a minute.");
try {
  await buildSite(new Map([...manualPages(root), ...(await commandPages())]), { base, output });
} catch (thrown) {
  console.error(thrown instanceof Error ? thrown.message : thrown);
  process.exit(1);
}
console.log(`The site is in ${pathInClone(output)}.`);

if (values.serve) {
  // The server of VitePress itself would listen on every address of the machine.
  const { resolvedUrls } = await preview({
    configFile: false,
    appType: "mpa",
    base,
    build: { outDir: output },
    preview: { host: "127.0.0.1", port: Number(values.port) },
  });
  console.log(`Open ${resolvedUrls?.local[0]} in a browser. Ctrl-C stops the server.`);
}
