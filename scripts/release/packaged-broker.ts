/** Runs a broker from the installed package, for `npm run package`. */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";

const START_TIMEOUT_MS = 20_000;

/**
 * Starts a broker from the package in `folder`, calls `work` with its address, and stops it. Resolves with the problem
 * that `work` or the broker had, or with an empty text. `flags` are added to `moldau start`.
 */
export async function withPackagedBroker(
  folder: string,
  env: NodeJS.ProcessEnv,
  work: (bootstrap: string, schemaRegistry: string) => Promise<string>,
  flags: readonly string[] = [],
): Promise<string> {
  const readyFile = join(folder, "ready.json");
  const bin = join(folder, "node_modules", ".bin", "moldau");
  const places = ["--port", "0", "--schema-registry", "0", "--data", "data"];
  const args = ["start", ...places, "--ready-file", readyFile, ...flags];
  fs.rmSync(readyFile, { force: true });
  fs.rmSync(join(folder, "data"), { recursive: true, force: true });
  const broker = spawn(bin, args, { cwd: folder, env, stdio: ["ignore", "pipe", "pipe"] });
  let log = "";
  broker.stdout.on("data", (bytes: Buffer) => (log += bytes.toString()));
  broker.stderr.on("data", (bytes: Buffer) => (log += bytes.toString()));
  const ended = new Promise<number>((resolve) => {
    broker.on("close", (code) => resolve(code ?? -1));
  });
  try {
    const { bootstrap, schemaRegistry } = await waitForFile(readyFile);
    const complaint =
      (await registerSchema(schemaRegistry)) || (await work(bootstrap, schemaRegistry));
    if (complaint !== "") return `${complaint}\n${log}`;
  } catch (thrown) {
    return `${String(thrown)}\n${log}`;
  } finally {
    broker.kill("SIGTERM");
  }
  const code = await ended;
  return code === 0 ? "" : `the broker ended with ${code}:\n${log}`;
}

/** The registry parses it in a thread, whose program is a file of its own in the package. */
async function registerSchema(registry: string): Promise<string> {
  const body = JSON.stringify({ schema: '"string"' });
  const response = await fetch(`${registry}/subjects/s/versions`, { method: "POST", body });
  const text = await response.text();
  return response.ok ? "" : `the schema registry refuses a schema: ${text}`;
}

interface Ready {
  readonly bootstrap: string;
  readonly schemaRegistry: string;
}

export async function waitForFile(path: string): Promise<Ready> {
  const until = Date.now() + START_TIMEOUT_MS;
  while (!fs.existsSync(path)) {
    if (Date.now() > until) throw new Error("the broker did not get ready");
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  return JSON.parse(fs.readFileSync(path, "utf8")) as Ready;
}
