/** The image's files in a scratch folder, and the start scripts of Testcontainers modules. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { once } from "node:events";
import { bin as realProgram, root as project } from "../cli/process.fixture.ts";

export type Variables = Readonly<Record<string, string>>;

const scratch: string[] = [];
const running = new Set<ChildProcess>();

/** Ends the processes of all images, and removes their folders. */
export async function removeImages(): Promise<void> {
  const ended = [...running].map((child) => once(child, "close"));
  // The whole process group, with the children of the start script.
  for (const { pid } of running) if (pid !== undefined) process.kill(-pid, "SIGKILL");
  await Promise.all(ended);
  for (const folder of scratch.splice(0)) fs.rmSync(folder, { recursive: true, force: true });
}

let installed: string | undefined;

/** Runs `install.sh` once for all images, because it starts a hundred processes. Returns its folder. */
function installedFiles(): string {
  if (installed !== undefined) return installed;
  const folder = fs.mkdtempSync(join(tmpdir(), "moldau-image-"));
  process.once("exit", () => fs.rmSync(folder, { recursive: true, force: true }));
  const { status, stderr } = spawnSync("bash", [join(project, "docker", "install.sh"), folder]);
  assert.equal(status, 0, stderr.toString());
  installed = folder;
  return folder;
}

/** A call of `moldau`: arguments and environment. */
export interface Call {
  readonly args: readonly string[];
  readonly env: Record<string, string>;
}
const RECORDER =
  "console.log(JSON.stringify({ args: process.argv.slice(2), env: process.env }));\n";

/** The image's files below a folder, with a `moldau` on the path. */
export class Image {
  readonly root: string;
  readonly #path: string;

  /** With `real` the scripts run Moldau itself; otherwise a `moldau` that prints its arguments and input. */
  constructor(real = false) {
    this.root = fs.mkdtempSync(join(tmpdir(), "moldau-image-"));
    scratch.push(this.root);
    fs.cpSync(installedFiles(), this.root, { recursive: true, verbatimSymlinks: true });
    const bin = join(this.root, "usr", "local", "bin");
    fs.mkdirSync(bin, { recursive: true });
    fs.mkdirSync(join(this.root, "tmp"));
    const program = real ? realProgram : join(bin, "recorder.mjs");
    if (!real) fs.writeFileSync(program, RECORDER);
    const command = `#!/bin/sh\nexec "${process.execPath}" "${program}" "$@"\n`;
    fs.writeFileSync(join(bin, "moldau"), command, { mode: 0o755 });
    this.#path = `${bin}:${join(this.root, "opt/kafka/bin")}:/usr/bin:/bin`;
  }

  at(path: string): string {
    return join(this.root, path);
  }

  write(path: string, text: string): void {
    fs.mkdirSync(dirname(this.at(path)), { recursive: true });
    fs.writeFileSync(this.at(path), text, { mode: 0o755 });
  }

  environment(variables: Variables): NodeJS.ProcessEnv {
    const { NODE_COMPILE_CACHE } = process.env;
    const places = { PATH: this.#path, HOME: this.root, MOLDAU_ROOT: this.root };
    return { NODE_COMPILE_CACHE, ...places, ...variables };
  }

  /** Runs a script to its end; returns its call of `moldau`. */
  record(script: string, variables: Variables = {}, args: readonly string[] = []): Call {
    const env = this.environment(variables);
    const ended = spawnSync(this.at(script), args, { env, encoding: "utf8" });
    assert.equal(ended.status, 0, ended.stderr);
    const line = ended.stdout.trim().split("\n").at(-1) ?? "";
    return JSON.parse(line);
  }

  /** Runs a script; returns its output, errors included. */
  output(script: string, args: readonly string[]): string {
    const ended = spawnSync(this.at(script), args, { env: this.environment({}), encoding: "utf8" });
    return ended.stdout + ended.stderr;
  }

  start(script: string, variables: Variables): ChildProcess {
    const child = spawn(this.at(script), [], {
      env: this.environment(variables),
      stdio: ["ignore", "pipe", "inherit"],
      detached: true,
    });
    running.add(child);
    child.on("exit", () => running.delete(child));
    return child;
  }
}

/** A program that starts the image, and the log line that it waits for. */
export interface Starter {
  readonly name: string;
  /** The script that it writes into the container and runs, with paths below the scratch root. */
  readonly script: string;
  readonly ready: RegExp;
}

/** The variables that the Testcontainers modules share; they also use the next two ports. */
export function testcontainersVariables(port: number): Variables {
  const listeners = [`PLAINTEXT://0.0.0.0:${port}`, `BROKER://0.0.0.0:${port + 1}`];
  return {
    CLUSTER_ID: "4L6g3nShT-eMCtK--X86sw",
    KAFKA_LISTENERS: [...listeners, `CONTROLLER://0.0.0.0:${port + 2}`].join(","),
    KAFKA_LISTENER_SECURITY_PROTOCOL_MAP:
      "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    KAFKA_INTER_BROKER_LISTENER_NAME: "BROKER",
    KAFKA_PROCESS_ROLES: "broker,controller",
    KAFKA_CONTROLLER_LISTENER_NAMES: "CONTROLLER",
    KAFKA_NODE_ID: "1",
    KAFKA_CONTROLLER_QUORUM_VOTERS: `1@localhost:${port + 2}`,
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1",
    KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: "1",
    KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: "1",
    KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: "1",
    KAFKA_LOG_FLUSH_INTERVAL_MESSAGES: "9223372036854775807",
    KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: "0",
  };
}

/** The start scripts of the Testcontainers modules. */
export function testcontainersStarters(port: number): Starter[] {
  const listeners = `PLAINTEXT://localhost:${port},BROKER://localhost:${port + 1}`;
  const advertise = `export KAFKA_ADVERTISED_LISTENERS=${listeners}`;
  const confluent = '"$MOLDAU_ROOT/etc/confluent/docker';
  const format =
    `kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)" ` +
    `-c "$MOLDAU_ROOT/etc/kafka/kafka.properties"`;
  const running = /.*Transitioning from RECOVERY to RUNNING.*/;
  return [
    {
      name: "Testcontainers for Java, apache/kafka",
      script: `#!/bin/bash\n${advertise}\n"$MOLDAU_ROOT/etc/kafka/docker/run"\n`,
      ready: running,
    },
    {
      name: "Testcontainers for Java and Node, confluentinc/cp-kafka",
      script: `#!/bin/bash\n${advertise}\n${confluent}/run"\n`,
      ready: running,
    },
    {
      name: "Testcontainers for Python, confluentinc/cp-kafka",
      script: `#!/bin/bash
. ${confluent}/bash-config"
${advertise}
${confluent}/configure"
${confluent}/launch"
`,
      ready: /.*Kafka Server started.*|.*\[KafkaServer id=\d+\] started.*/,
    },
    {
      name: "Testcontainers for Go, confluentinc/confluent-local",
      script: `#!/bin/bash
source ${confluent}/bash-config"
${advertise}
sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' ${confluent}/configure"
echo '${format}' >> ${confluent}/configure"
echo '' > ${confluent}/ensure"
${confluent}/configure"
${confluent}/launch"
`,
      ready: running,
    },
  ];
}
