import { createHash } from "node:crypto";
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { delimiter, dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { once } from "../../scripts/setup/once.mjs";
import { QUICK_JVM } from "./jvm.ts";
import { KAFKA_VERSION } from "./kafka-version.ts";
import { run, type RunOptions } from "./processes.ts";

/** The folder of this suite, and the root of the clone. */
export const here = dirname(fileURLToPath(import.meta.url));
export const root = dirname(dirname(here));

const cache = join(root, ".cache", "interop");
const fetchTimeoutMs = 900_000;

/** A program that this machine lacks. The part that needs it fails; benchmarks leave its client out. */
export class Missing extends Error {
  override readonly name = "Missing";
}

/** Where a program stands in the PATH, or undefined. */
export function which(program: string): string | undefined {
  for (const folder of (process.env.PATH ?? "").split(delimiter)) {
    const path = join(folder, program);
    if (folder !== "" && existsSync(path) && statSync(path).isFile()) return path;
  }
  return undefined;
}

/** The packages of Debian that have the programs. */
const packageOf = {
  java: "default-jdk-headless",
  javac: "default-jdk-headless",
  javap: "default-jdk-headless",
  mvn: "maven",
  python3: "python3-venv",
  go: "golang-go",
  npm: "npm",
  kcat: "kcat",
  openssl: "openssl",
  "valkey-server": "valkey-server",
} as const;

/** The path of a program. Throws {@link Missing} with what to install. */
export function need(program: keyof typeof packageOf): string {
  const path = which(program);
  if (path !== undefined) return path;
  throw new Missing(
    `${program} is not on the PATH; install it (on Debian: apt-get install ${packageOf[program]})`,
  );
}

/** Runs a program, and throws with the end of its output if it fails. */
export async function must(
  program: string,
  args: readonly string[],
  options: RunOptions,
): Promise<void> {
  const outcome = await run(program, args, { timeoutMs: fetchTimeoutMs, ...options });
  if (outcome.code === 0) return;
  const tail = `${outcome.stdout}\n${outcome.stderr}`.trim().split("\n").slice(-15).join("\n");
  throw new Error(`${program} ${args[0] ?? ""} failed (${outcome.code}):\n${tail}`);
}

const folders = new Map<string, Promise<string>>();

/** A folder of the cache, made by `make` if it is not complete or the files it depends on have changed. */
export function cached(
  name: string,
  dependsOn: readonly string[],
  make: (folder: string) => Promise<void>,
): Promise<string> {
  let folder = folders.get(name);
  if (folder === undefined) {
    folder = cachedFolder(name, dependsOn, make);
    folders.set(name, folder);
  }
  return folder;
}

async function cachedFolder(
  name: string,
  dependsOn: readonly string[],
  make: (folder: string) => Promise<void>,
): Promise<string> {
  const folder = join(cache, name);
  const stamp = join(folder, ".made-from");
  const hash = createHash("sha256");
  for (const file of dependsOn) hash.update(readFileSync(file));
  const wanted = hash.digest("hex");
  const isMade = (): boolean => existsSync(stamp) && readFileSync(stamp, "utf8") === wanted;
  await once(`${folder}.lock`, isMade, async () => {
    console.log(`# fetching what ${name} needs (once)`);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    await make(folder);
    writeFileSync(stamp, wanted);
  });
  return folder;
}

/** Jars, and all that is made from them, are outdated when this file changes. */
const versionFile = join(here, "kafka-version.ts");
const dependencyPlugin = "org.apache.maven.plugins:maven-dependency-plugin:3.6.1";

function pomOf(name: string): string {
  return join(here, "java", name, "pom.xml");
}

/** All that a pom of this suite asks for, as a class path. */
async function jars(
  name:
    | "broker"
    | "older-broker"
    | "tiering-plugin"
    | "tools"
    | "streams"
    | "spring"
    | "flink"
    | "schemas"
    | "connect",
  kafkaVersion?: string,
): Promise<string> {
  return jarsOf(name, pomOf(name), kafkaVersion);
}

/** All that a pom asks for, as a class path. `name` names its folder in the cache. */
export async function jarsOf(
  name: string,
  pom: string,
  kafkaVersion = KAFKA_VERSION,
): Promise<string> {
  need("java");
  const suffix = kafkaVersion === KAFKA_VERSION ? "" : `-${kafkaVersion}`;
  const folder = await cached(`java-${name}${suffix}`, [pom, versionFile], async (into) => {
    need("mvn");
    const copy = join(into, "maven");
    mkdirSync(copy);
    cpSync(pom, join(copy, "pom.xml"));
    const args = [`${dependencyPlugin}:copy-dependencies`, `-DoutputDirectory=${into}/lib`];
    // The poms of other products may have a property of this name, which must keep its value.
    const needsVersion = readFileSync(pom, "utf8").includes("{kafka.version}");
    if (needsVersion) args.push(`-Dkafka.version=${kafkaVersion}`);
    const env = { MAVEN_OPTS: [...QUICK_JVM, process.env.MAVEN_OPTS ?? ""].join(" ") };
    await must("mvn", ["-q", "-B", ...args, "-DincludeScope=runtime"], { cwd: copy, env });
  });
  return join(folder, "lib", "*");
}

/**
 * Options with which Java maps the classes of these jars from an archive, which halves the work of a start. The class
 * path must begin with the jars. `sample` runs once: a program that it starts with the given options and that ends by
 * itself or on SIGTERM writes the archive.
 */
export async function classArchive(
  name: "broker" | "tools",
  sample: (options: readonly string[], folder: string) => Promise<void>,
): Promise<readonly string[]> {
  const file = "classes.jsa";
  // Java reports a class that it leaves out, or an archive of another Java, on standard output.
  const silent = "-Xlog:disable";
  const folder = await cached(`java-${name}-classes`, [pomOf(name), versionFile], (into) =>
    sample([silent, `-XX:ArchiveClassesAtExit=${join(into, file)}`], into),
  );
  return [silent, `-XX:SharedArchiveFile=${join(folder, file)}`];
}

/** The class path of Apache Kafka: broker and clients. */
export function javaClassPath(): Promise<string> {
  return jars("broker");
}

/** The class path of the broker of an earlier Apache Kafka. */
export function olderKafkaClassPath(version: string): Promise<string> {
  return jars("older-broker", version);
}

/** The class path of Aiven's plugin for tiered storage, with its backend for a folder. */
export function tieringPluginClassPath(): Promise<string> {
  return jars("tiering-plugin");
}

/** The class path of Kafka's command-line tools. */
export function javaToolsClassPath(): Promise<string> {
  return jars("tools");
}

/** The class path of the program that runs Kafka's tools in one JVM, compiled. */
export function javaToolRunner(): Promise<string> {
  return compiled("java-tool-runner", "ToolRunner.java", "tools");
}

/** The class path of Kafka Connect's worker, with the connectors for files. */
export function javaConnectClassPath(): Promise<string> {
  return jars("connect");
}

/** The class path of the Java client program, compiled. */
export function javaClient(): Promise<string> {
  return compiled("java-client", "JavaClient.java");
}

/** The class path of the program that makes the loads of the benchmark, compiled. */
export function javaLoadGenerator(): Promise<string> {
  return compiled("java-load-generator", ["LoadGenerator.java", "EverydayLoad.java"]);
}

/** The class path of the program that reads record batches, compiled. */
export function javaBatchReader(): Promise<string> {
  return compiled("java-batch-reader", "BatchReader.java");
}

/** The class path of the consumer that prints a digest of each record, compiled. */
export function javaDigestReader(): Promise<string> {
  return compiled("java-digest-reader", "DigestReader.java");
}

/** The class path of the program that logs in, compiled. */
export function javaLogins(): Promise<string> {
  return compiled("java-logins", "LoginClient.java");
}

/** The class path of the Kafka Streams program, compiled. */
export function javaStreams(): Promise<string> {
  return compiled("java-streams-count", "StreamsCount.java", "streams");
}

/** The class path of the Kafka Streams programs of the benchmark, compiled. */
export function javaStreamsLoads(): Promise<string> {
  return compiled("java-streams-loads", "StreamsLoads.java", "streams");
}

/** The class path of the Kafka Streams program whose restore the benchmark measures, compiled. */
export function javaStreamsRestore(): Promise<string> {
  return compiled("java-streams-restore", "StreamsRestore.java", "streams");
}

/** The class path of the program with Spring, compiled. */
export function javaSpring(): Promise<string> {
  return compiled("java-spring-copy", "SpringCopy.java", "spring");
}

/** The class path of the program with Flink, compiled. */
export function javaFlink(): Promise<string> {
  return compiled("java-flink-copy", "FlinkCopy.java", "flink");
}

/** The class path of the program with Confluent's registry client and Flink's Avro serializers, compiled. */
export function javaSchemas(): Promise<string> {
  return compiled("java-schemas-client", "SchemasClient.java", "schemas");
}

/** The class path of a broker with the plugin that writes clients' metrics to a file. */
export function javaTelemetry(): Promise<string> {
  return compiled("java-telemetry", "TelemetryFile.java");
}

/** The class path of Java sources, compiled. Their paths are absolute or relative to `java/`. */
export async function compiled(
  name: string,
  files: string | readonly string[],
  libraries: "broker" | "tools" | "streams" | "spring" | "flink" | "schemas" = "broker",
): Promise<string> {
  const classPath = await jars(libraries);
  const sources = [files].flat().map((file) => resolve(here, "java", file));
  const folder = await cached(name, [...sources, versionFile], async (into) => {
    need("javac");
    const quick = QUICK_JVM.map((option) => `-J${option}`);
    await must("javac", [...quick, "-cp", classPath, "-d", into, ...sources], {});
  });
  return `${classPath}${delimiter}${folder}`;
}

/** The Python that has the clients installed. */
export function python(): Promise<string> {
  return pythonWith("python", join(here, "python", "requirements.txt"));
}

/** A Python with the packages of a requirements file. `name` names its folder in the cache. */
export async function pythonWith(name: string, requirements: string): Promise<string> {
  need("python3");
  const folder = await cached(name, [requirements], async (into) => {
    const environment = join(into, "venv");
    await must("python3", ["-m", "venv", environment], {});
    const pip = join(environment, "bin", "pip");
    await must(pip, ["install", "-q", "--only-binary", ":all:", "-r", requirements], {});
  });
  return join(folder, "venv", "bin", "python");
}

/** The built Go client. */
export async function goClient(): Promise<string> {
  need("go");
  const source = join(here, "go");
  const files = readdirSync(source)
    .filter((name) => /\.(go|mod|sum)$/.test(name))
    .sort()
    .map((name) => join(source, name));
  const folder = await cached("go", files, (into) =>
    // Optimizing takes longer than it saves in the tests.
    must("go", ["build", "-gcflags=all=-N -l", "-o", join(into, "franz-go"), "."], {
      cwd: source,
      env: { GOFLAGS: "-mod=readonly", CGO_ENABLED: "0" },
    }),
  );
  return join(folder, "franz-go");
}

/** The folder in which the Node clients are installed, programs included. */
export function nodeClients(): Promise<string> {
  return installedCopy("node", join(here, "node"));
}

/** A folder of the cache with the programs in `source`, and the packages of its lock file. */
export async function installedCopy(cacheName: string, source: string): Promise<string> {
  need("npm");
  const names = ["package.json", "package-lock.json"];
  const files = names.map((name) => join(source, name));
  const folder = await cached(cacheName, files, async (into) => {
    for (const name of names) cpSync(join(source, name), join(into, name));
    await must("npm", ["ci", "--ignore-scripts", "--no-audit", "--no-fund"], { cwd: into });
  });
  for (const name of readdirSync(source).filter((file) => file.endsWith(".mjs"))) {
    cpSync(join(source, name), join(folder, name));
  }
  return folder;
}

const bench = join(root, "bench", "client");

/** The folder in which the Node clients of the benchmark are installed, programs included. */
export async function benchClients(): Promise<string> {
  need("npm");
  const names = ["package.json", "package-lock.json"];
  const files = names.map((name) => join(bench, name));
  const folder = await cached("bench-node", files, async (into) => {
    for (const name of names) cpSync(join(bench, name), join(into, name));
    await must("npm", ["ci", "--ignore-scripts", "--no-audit", "--no-fund"], { cwd: into });
  });
  copyPrograms(folder);
  return folder;
}

/**
 * The same for `@confluentinc/kafka-javascript`, which fetches a binary from where its source is kept, or
 * builds librdkafka. Built on what the machine has (a compiler, the headers of OpenSSL, zlib, zstd and curl),
 * it needs nothing but npm. Throws {@link Missing} where that is not to be had.
 */
export async function benchConfluent(): Promise<string> {
  need("npm");
  const source = join(bench, "confluent");
  const names = ["package.json", "package-lock.json"];
  const files = names.map((name) => join(source, name));
  try {
    const folder = await cached("bench-confluent", files, async (into) => {
      for (const name of names) cpSync(join(source, name), join(into, name));
      // What is built is for the Node that runs it, not for the one that npm would find.
      const bin = dirname(process.execPath);
      const env = {
        CKJS_LINKING: "dynamic",
        PATH: `${bin}${delimiter}${process.env.PATH ?? ""}`,
        // Where the headers of this Node stand.
        npm_config_nodedir: dirname(bin),
      };
      await must("npm", ["ci", "--no-audit", "--no-fund"], { cwd: into, env });
    });
    copyPrograms(folder);
    return folder;
  } catch (thrown) {
    const line =
      String(thrown)
        .split("\n")
        .find((text) => /error|failed/i.test(text)) ?? "";
    throw new Missing(`it needs more than npm has here: ${line.trim().slice(0, 120)}`);
  }
}

function copyPrograms(folder: string): void {
  const source = join(bench, "programs");
  for (const name of readdirSync(source).filter((file) => file.endsWith(".mjs"))) {
    cpSync(join(source, name), join(folder, name));
  }
}

/** kcat from the machine's packages. */
export function kcat(): string {
  return which("kafkacat") ?? need("kcat");
}
