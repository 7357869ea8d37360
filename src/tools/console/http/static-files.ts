import type { Hono } from "hono";
import type { Disk } from "../../../common/platform/disk.ts";
import { readFileIfExists } from "../../../common/platform/disk.ts";

const types: Readonly<Record<string, string>> = {
  html: "text/html; charset=utf-8",
  js: "text/javascript; charset=utf-8",
  css: "text/css; charset=utf-8",
  svg: "image/svg+xml",
  json: "application/json",
};
/** For built files: their names have a hash of their content, so a file never changes. */
const FOR_EVER = "public, max-age=31536000, immutable";

/** Serves the built page, compressed if the browser accepts gzip and the build made a compressed file. */
export function serveFiles(app: Hono, disk: Disk, folder: string): void {
  app.get("*", (context) => {
    const { path } = context.req;
    const name = path === "/" ? "index.html" : path.slice(1);
    // The build makes plain file names at the top and in assets/. Refuse all other paths.
    if (!/^(?:assets\/)?[\w.-]+\.\w+$/.test(name) || name.includes("..")) {
      return context.notFound();
    }
    const takesGzip = /\bgzip\b/.test(context.req.header("accept-encoding") ?? "");
    const compressed = takesGzip ? readFileIfExists(disk, `${folder}/${name}.gz`) : undefined;
    const content = compressed ?? readFileIfExists(disk, `${folder}/${name}`);
    if (content === undefined) return context.notFound();
    const type = types[name.slice(name.lastIndexOf(".") + 1)] ?? "application/octet-stream";
    return context.body(new Uint8Array(content), 200, {
      "content-type": type,
      "cache-control": name.startsWith("assets/") ? FOR_EVER : "no-cache",
      vary: "accept-encoding",
      ...(compressed === undefined ? {} : { "content-encoding": "gzip" }),
    });
  });
}
