/** Serves the files of the page. Node strips the types from its TypeScript code, so the page needs no build step. */
import { readdirSync, readFileSync } from "node:fs";
import type { ServerResponse } from "node:http";
import { stripTypeScriptTypes } from "node:module";
import { extname } from "node:path";

const BROWSER_PATH = "/moldau-browser.js";
const folder = new URL("page/", import.meta.url);
const types: Readonly<Record<string, string>> = {
  ".html": "text/html; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".ts": "text/javascript; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".svg": "image/svg+xml",
};
/** The file for each path. */
const files = new Map([
  ["/", new URL("index.html", folder)],
  ["/app.js", new URL("app.ts", folder)],
  ...readdirSync(folder, { recursive: true, encoding: "utf8" })
    .map((file) => file.replaceAll("\\", "/"))
    .map((file) => [`/${file}`, new URL(file, folder)] as const),
]);

const POLICY =
  "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self'; connect-src 'self'; " +
  "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

export function servePage(path: string, response: ServerResponse): void {
  const file =
    path === BROWSER_PATH ? new URL(import.meta.resolve("moldau/browser")) : files.get(path);
  const extension = extname(file?.pathname ?? "");
  const type = types[extension];
  if (file === undefined || type === undefined) {
    response.writeHead(404).end("Not found");
    return;
  }
  const text = readFileSync(file, "utf8");
  response.writeHead(200, {
    "content-type": type,
    "cache-control": "no-cache",
    "content-security-policy": POLICY,
    "x-content-type-options": "nosniff",
  });
  response.end(extension === ".ts" ? scriptOf(text) : text);
}

/** A browser cannot resolve the name of a package, so the import gets the address at which the shop serves that file. */
function scriptOf(source: string): string {
  return stripTypeScriptTypes(source).replace('"moldau/browser"', `"${BROWSER_PATH}"`);
}
