import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import {
  clientPackage,
  writeSmallPackage,
} from "../../scripts/build/small-packages/small-packages.ts";
import {
  benchClients,
  benchConfluent,
  kcat,
  Missing,
  python,
  root,
} from "../../test/interop/cache.ts";

/** A client that can be started with a job. */
export interface BenchClient {
  readonly name: string;
  /** `native` clients are a reference; `limit` is not a client but raw sockets. The ratios leave out `small`. */
  readonly kind: "own" | "small" | "javascript" | "native" | "limit";
  /** The loads that it supports; other rows stay empty. */
  readonly loads: readonly Load[];
  readonly command: readonly string[];
}

export type Load =
  | "batches"
  | "fire"
  | "single"
  | "consume"
  | "consume-json"
  | "memory"
  | "gzip"
  | "zstd";

/** A client that may not be installable on this machine. */
export interface Candidate {
  readonly name: string;
  readonly kind: BenchClient["kind"];
  readonly loads: readonly Load[];
  /** @throws Missing if it cannot be installed */
  readonly command: () => Promise<readonly string[]>;
}

const all: readonly Load[] = ["batches", "fire", "single", "consume", "consume-json", "memory"];
const withCompression: readonly Load[] = [...all, "gzip", "zstd"];
const programs = join(root, "bench", "client", "programs");

/** Writes `moldau-client` outside the clone, where it finds none of its optional native packages. */
async function smallPackageCommand(): Promise<readonly string[]> {
  const folder = mkdtempSync(join(tmpdir(), "moldau-client-"));
  process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
  await writeSmallPackage(clientPackage, folder);
  const url = pathToFileURL(join(folder, "index.js")).href;
  return ["env", `MOLDAU_MODULE=${url}`, process.execPath, join(programs, "moldau.mjs")];
}

/** In this order in the table. */
export const candidates: readonly Candidate[] = [
  {
    name: "moldau",
    kind: "own",
    loads: withCompression,
    command: () => Promise.resolve([process.execPath, join(programs, "moldau.mjs")]),
  },
  { name: "moldau-client", kind: "small", loads: all, command: smallPackageCommand },
  {
    name: "platformatic",
    kind: "javascript",
    loads: withCompression,
    command: async () => [process.execPath, join(await benchClients(), "platformatic.mjs")],
  },
  {
    name: "kafkajs",
    kind: "javascript",
    loads: all,
    command: async () => [process.execPath, join(await benchClients(), "kafkajs.mjs")],
  },
  {
    name: "confluent",
    kind: "javascript",
    loads: all,
    command: async () => [process.execPath, join(await benchConfluent(), "confluent.mjs")],
  },
  {
    name: "librdkafka",
    kind: "native",
    loads: ["batches", "fire", "single", "consume"],
    command: async () => [await python(), join(programs, "librdkafka.py")],
  },
  {
    name: "kcat",
    kind: "native",
    loads: ["consume"],
    async command() {
      kcat();
      return [await python(), join(programs, "kcat.py")];
    },
  },
  {
    name: "wire",
    kind: "limit",
    loads: ["batches", "consume", "consume-json"],
    command: () => Promise.resolve([process.execPath, join(programs, "wire.mjs")]),
  },
];

/** Installs the clients. One that cannot be installed is left out, with a line that says why. */
export async function availableClients(wanted: readonly string[]): Promise<readonly BenchClient[]> {
  const found: BenchClient[] = [];
  for (const { name, kind, loads, command } of candidates) {
    if (wanted.length > 0 && !wanted.includes(name)) continue;
    try {
      found.push({ name, kind, loads, command: await command() });
    } catch (thrown) {
      if (!(thrown instanceof Missing)) throw thrown;
      console.log(`# ${name} is left out: ${thrown.message}`);
    }
  }
  return found;
}

/** The URL of Moldau's client: the built package, or `MOLDAU_CLIENT`. */
export function moldauModule(): string {
  return pathToFileURL(process.env.MOLDAU_CLIENT ?? join(root, "dist", "index.js")).href;
}
