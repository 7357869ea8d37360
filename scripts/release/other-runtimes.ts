/** Runs the client of the installed package under Bun and Deno, and as a bundle of esbuild, for `npm run package`. */
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { makeAuthority } from "../../src/common/platform/node/certificates.fixture.ts";
import { reservePort } from "../../test/real-time/ports.fixture.ts";
import { root, run } from "../lib.ts";
import { markedBlock } from "../docs/marked-blocks.ts";
import { withPackagedBroker } from "./packaged-broker.ts";

/** The packages of their makers. */
export const runtimePackages = ["bun@1.5.0", "deno@2.9.10", "esbuild@0.28.2"];

const BUN = "@oven/*/bin/bun";
const DENO = "@deno/*/deno";
const PROGRAMS = join(root, "scripts", "release", "fixtures", "other-runtimes");
/** Neither runtime reports to its maker or looks for an update. */
const OFFLINE = { DO_NOT_TRACK: "1", DENO_NO_UPDATE_CHECK: "1", AWS_EC2_METADATA_DISABLED: "true" };

/** The program in the package for this platform. Install scripts, which would link it, need not have run. */
function programOf(folder: string, pattern: string): string {
  const [found = pattern] = fs
    .globSync(pattern, { cwd: join(folder, "node_modules") })
    .sort((a, b) => a.length - b.length);
  return join(folder, "node_modules", found);
}

/** Writes the bundles with the commands of docs/develop/client.md, into a folder from which no `node_modules` is found. */
async function bundle(folder: string, away: string, env: NodeJS.ProcessEnv): Promise<string> {
  const commands = markedBlock("bundling").replaceAll("=dist/", `=${away}/`);
  const { code, output } = await run("sh", ["-ec", commands], { cwd: folder, env });
  return code === 0 && !/warning/i.test(output) ? "" : output;
}

/** A broker must refuse both runtimes with one line. */
async function startBrokers(folder: string, away: string, env: NodeJS.ProcessEnv): Promise<string> {
  const program = join(folder, "node_modules", "moldau", "dist", "cli", "bin.js");
  const start = [program, "start", "--port", "0", "--data", join(away, "data")];
  const outcomes = [
    await run(programOf(folder, BUN), ["--no-install", ...start], { cwd: folder, env }),
    await run(programOf(folder, DENO), ["run", "--allow-all", ...start], { cwd: folder, env }),
  ];
  return outcomes
    .filter(({ code, output }) => code !== 1 || !/^.*so run it with Node.*\n$/.test(output))
    .map(({ output }) => `a broker does not refuse the runtime:\n${output}\n`)
    .join("");
}

/** Writes `app.mjs` and `drop-in.cjs`, which import the packages with these names. */
export function writePrograms(
  folder: string,
  names: { readonly client: string; readonly dropIn: string },
): void {
  const read = (file: string): string => fs.readFileSync(join(PROGRAMS, file), "utf8");
  fs.writeFileSync(
    join(folder, "app.mjs"),
    read("program.mjs").replace('"moldau"', `"${names.client}"`),
  );
  fs.writeFileSync(
    join(folder, "drop-in.cjs"),
    read("drop-in.cjs").replace('"kafkajs"', `"${names.dropIn}"`),
  );
}

/** Commands that start one of the programs, by the name for their topics. */
export type Commands = Readonly<Record<string, readonly string[]>>;

/** Runs the commands in `folder`, whose package `moldau` gives them a broker with TLS and SASL. Returns the complaints. */
export async function runWithSecuredBroker(
  folder: string,
  env: NodeJS.ProcessEnv,
  commands: Commands,
): Promise<string> {
  const port = await reservePort(2);
  const [bootstrap, secured] = [0, 1].map((next) => `127.0.0.1:${port + next}`);
  const authority = makeAuthority("authority");
  const { cert, key } = authority.issue({ commonName: "broker", names: ["127.0.0.1"] });
  fs.writeFileSync(join(folder, "broker.pem"), `${key}${cert}`);
  const settings = [
    `listeners=PLAINTEXT://${bootstrap},SASL_SSL://${secured}`,
    "sasl.enabled.mechanisms=SCRAM-SHA-512",
    "ssl.keystore.type=PEM",
    `ssl.keystore.location=${join(folder, "broker.pem")}`,
    "group.share.assignment.interval.ms=0",
    "group.initial.rebalance.delay.ms=0",
  ];
  const flags = settings.flatMap((one) => ["--set", one]);
  const tryAll = async (_bootstrap: string, registry: string): Promise<string> => {
    let complaints = "";
    for (const [name, [file = "", ...args]] of Object.entries(commands)) {
      const facts = {
        bootstrap,
        secured,
        registry,
        ca: authority.cert,
        name,
      };
      const { output } = await run(file, [...args, JSON.stringify(facts)], { cwd: folder, env });
      if (output !== "ok\n") complaints += `${name}:\n${output}\n`;
    }
    return complaints;
  };
  return await withPackagedBroker(folder, env, tryAll, flags);
}

/** `folder` has all three packages, zod and {@link runtimePackages}. Returns the complaints, or nothing. */
export async function runOtherRuntimes(folder: string, given: NodeJS.ProcessEnv): Promise<string> {
  const away = fs.mkdtempSync(join(tmpdir(), "moldau-bundles-"));
  const env = { ...given, ...OFFLINE, DENO_DIR: join(away, "deno") };
  const bun = [programOf(folder, BUN), "--no-install"];
  const deno = [programOf(folder, DENO), "run", "--allow-net", "--allow-env", "--allow-read"];
  const commands: Commands = {
    bun: [...bun, "app.mjs"],
    deno: [...deno, "app.mjs"],
    "small-bun": [...bun, "small/app.mjs"],
    "small-deno": [...deno, "small/app.mjs"],
    commonjs: [process.execPath, join(away, "app.cjs")],
    module: [process.execPath, join(away, "app.mjs")],
  };
  try {
    fs.mkdirSync(join(folder, "small"));
    writePrograms(folder, { client: "moldau", dropIn: "moldau/kafkajs" });
    writePrograms(join(folder, "small"), { client: "moldau-client", dropIn: "kafkajs" });
    const complaints = (await bundle(folder, away, env)) + (await startBrokers(folder, away, env));
    return complaints + (await runWithSecuredBroker(folder, env, commands));
  } finally {
    fs.rmSync(away, { recursive: true, force: true });
  }
}
