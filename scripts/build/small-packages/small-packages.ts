/** Makes the packages for applications, which have no dependencies: see docs/develop/packages.md. */
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { moldauVersion } from "../../../src/common/core/version.ts";
import { root } from "../../lib.ts";
import { BROWSER_EXPORT, BROWSER_MODULE, browserFiles } from "./browser-files.ts";
import { bundleCode, entryFile, type CodeOptions, type Files } from "./code.ts";
import { declarationsOf, STANDARD_SCHEMA_TYPES } from "./declarations.ts";
import { noticesFor } from "./notices.ts";
import { tracedFiles } from "./traced-files.ts";

export interface SmallPackage extends CodeOptions {
  readonly name: string;
  readonly version: string;
  readonly description: string;
  /** The part of the README that says how to begin. */
  readonly usage: string;
  /** The files in front of the bundle, which exports `names`. */
  readonly entryFiles: (names: readonly string[], version: string) => Files;
  /** The modules, besides the entry point and the subpaths, whose types `entryFiles` refer to. */
  readonly otherTypes: readonly string[];
}

const large = JSON.parse(fs.readFileSync(join(root, "package.json"), "utf8")) as {
  readonly license: string;
  readonly engines: object;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly peerDependencies: Readonly<Record<string, string>>;
};

const COMMON_PEERS = ["@node-rs/crc32", "@types/node", "lz4-napi", "snappy"];

export const clientPackage: SmallPackage = {
  name: "moldau-client",
  version: moldauVersion,
  description: "A client for Apache Kafka in TypeScript, without dependencies",
  usage: `\`\`\`js
import { connect } from "moldau-client";

const kafka = await connect("localhost:9092");
await kafka.producer({ createTopics: true }).send("greetings", { value: "hello" });
await kafka.close();
\`\`\``,
  entry: "index.ts",
  subpaths: ["postgres", "live"],
  optionalPeers: [...COMMON_PEERS, "@opentelemetry/api", "aws-msk-iam-sasl-signer-js", "pg"],
  unused: [],
  entryFiles: (names) => ({
    "index.js": entryFile(names, "./lib"),
    "index.d.ts": 'export * from "./types/index.js";\n',
    ...browserFiles(),
  }),
  otherTypes: [BROWSER_MODULE],
};

export const dropInPackage: SmallPackage = {
  name: "moldau-kafkajs",
  // Peer ranges and tracers need a version 2. It must rise with each release of Moldau.
  version: "2.9.0",
  description: "Takes the place of kafkajs, and runs its programs on Moldau's client",
  usage:
    'In `package.json`, write `"kafkajs": "npm:moldau-kafkajs@^2.9.0"`, and keep your imports.',
  entry: "kafkajs/index.ts",
  subpaths: [],
  optionalPeers: COMMON_PEERS,
  // The drop-in leaves spans to the instrumentations of kafkajs.
  unused: ["@opentelemetry/api"],
  entryFiles: tracedFiles,
  otherTypes: [],
};

export const smallPackages = [clientPackage, dropInPackage];

/** `import` finds a subpath only through `exports`. That field hides each path that it does not list. */
function exportsOf(subpaths: readonly string[]): object {
  const main = { types: "./types/index.d.ts", default: "./index.js" };
  return {
    ".": main,
    ...Object.fromEntries(
      subpaths.map((name) => [`./${name}`, { types: `./${name}.d.ts`, default: `./${name}.js` }]),
    ),
    "./browser": BROWSER_EXPORT,
    "./index": main,
    "./index.js": main,
    "./package.json": "./package.json",
    // The compiler writes such paths into an application's own declarations.
    "./types/*": { types: "./types/*.d.ts" },
    "./types/*.js": { types: "./types/*.d.ts" },
  };
}

function manifestOf({ name, version, description, subpaths, optionalPeers }: SmallPackage): object {
  const forEachPeer = (valueOf: (peer: string) => unknown): object =>
    Object.fromEntries(optionalPeers.map((peer) => [peer, valueOf(peer)]));
  return {
    name,
    version,
    description,
    keywords: ["kafka", "kafka-client", "apache-kafka", "consumer", "producer"],
    license: large.license,
    type: "commonjs",
    main: "index.js",
    types: "types/index.d.ts",
    ...(subpaths.length > 0 && { exports: exportsOf(subpaths) }),
    engines: large.engines,
    peerDependencies: forEachPeer(
      (peer) => large.peerDependencies[peer] ?? `^${large.dependencies[peer]?.split(".")[0]}`,
    ),
    peerDependenciesMeta: forEachPeer(() => ({ optional: true })),
  };
}

function readmeOf({ name, description, usage }: SmallPackage): string {
  return `# ${name}

${description}. It needs Node 26 or newer.

${usage}

This package is a part of Moldau ${moldauVersion}. The package \`moldau\` has the broker, a test kit and the manual, in which
\`docs/develop/packages.md\` is the page to begin with.
`;
}

/**
 * Writes a package into an emptied folder, and resolves with the paths of its sources. The types come from `dist/`, so
 * they need a build; the code does not.
 */
export async function writeSmallPackage(
  small: SmallPackage,
  folder: string,
  { withTypes = false } = {},
): Promise<readonly string[]> {
  const code = await bundleCode(small);
  const files: Files = {
    ...code.files,
    ...small.entryFiles(code.names, small.version),
    ...(withTypes && declarationsOf(small, small.otherTypes)),
    "package.json": `${JSON.stringify(manifestOf(small), undefined, 2)}\n`,
    "README.md": readmeOf(small),
    LICENSE: fs.readFileSync(join(root, "LICENSE"), "utf8"),
    "THIRD-PARTY-NOTICES": noticesFor([...code.sources, STANDARD_SCHEMA_TYPES]),
  };
  fs.rmSync(folder, { recursive: true, force: true });
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(folder, name)), { recursive: true });
    fs.writeFileSync(join(folder, name), text);
  }
  return code.sources;
}
