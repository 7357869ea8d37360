/** A registry of npm on this machine, to which `npm run package` publishes. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename } from "node:path";
import { json } from "node:stream/consumers";
import { root, runNpm } from "../lib.ts";
import { succeeded } from "./projects.ts";

/** What `npm publish` sends. */
interface Publication {
  readonly versions: object;
  readonly _attachments: Readonly<Record<string, { readonly data: string }>>;
}

/** pnpm and Yarn refuse a version that was published a moment ago. */
const PUBLISHED_AT = "2020-01-01T00:00:00.000Z";

/**
 * Starts a registry that notes each request. For names of ours it serves only what was published to it, and it redirects
 * the other names to the usual registry.
 */
export async function startRegistry(
  requests: string[],
): Promise<{ url: string; close: () => void }> {
  const usual = succeeded(await runNpm(process.execPath, ["config", "get", "registry"], root));
  const published = new Map<string, Buffer | string>();
  const publish = (name: string, { _attachments: files, ...fields }: Publication): void => {
    const time = Object.fromEntries(
      Object.keys(fields.versions).map((version) => [version, PUBLISHED_AT]),
    );
    published.set(name, JSON.stringify({ ...fields, time }));
    for (const [file, { data }] of Object.entries(files))
      published.set(file, Buffer.from(data, "base64"));
  };
  const server = createServer((request, response) => {
    const { url = "", method } = request;
    const name = basename(url);
    requests.push(url);
    if (method === "PUT") {
      void json(request).then((body) => {
        publish(name, body as Publication);
        response.end("{}");
      });
    } else if (url.includes("moldau"))
      response.writeHead(published.has(name) ? 200 : 404).end(published.get(name));
    else response.writeHead(307, { location: usual.replace(/\/$/, "") + url }).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}/`, close: () => void server.close() };
}
