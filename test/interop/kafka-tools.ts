import assert from "node:assert/strict";
import type { ChildProcessWithoutNullStreams } from "node:child_process";
import { createInterface } from "node:readline";
import { javaToolRunner } from "./cache.ts";
import { javaToolArgs } from "./java.ts";
import { startWithPipes } from "./processes.ts";

const TOOL_MS_MAX = 120_000;

const tools = "org.apache.kafka.tools";
const MAIN_CLASSES: Readonly<Record<string, string>> = {
  "kafka-acls": `${tools}.AclCommand`,
  "kafka-cluster": `${tools}.ClusterTool`,
  "kafka-configs": `${tools}.ConfigCommand`,
  "kafka-console-consumer": `${tools}.consumer.ConsoleConsumer`,
  "kafka-console-producer": `${tools}.ConsoleProducer`,
  "kafka-consumer-groups": `${tools}.consumer.group.ConsumerGroupCommand`,
  "kafka-consumer-perf-test": `${tools}.ConsumerPerformance`,
  "kafka-delete-records": `${tools}.DeleteRecordsCommand`,
  "kafka-features": `${tools}.FeatureCommand`,
  "kafka-get-offsets": `${tools}.GetOffsetShell`,
  "kafka-leader-election": `${tools}.LeaderElectionCommand`,
  "kafka-log-dirs": `${tools}.LogDirsCommand`,
  "kafka-metadata-quorum": `${tools}.MetadataQuorumCommand`,
  "kafka-producer-perf-test": `${tools}.ProducerPerformance`,
  "kafka-reassign-partitions": `${tools}.reassign.ReassignPartitionsCommand`,
  "kafka-storage": "kafka.tools.StorageTool",
  "kafka-streams-groups": `${tools}.streams.StreamsGroupCommand`,
  "kafka-topics": `${tools}.TopicCommand`,
  "kafka-transactions": `${tools}.TransactionsCommand`,
};

export function mainClassOf(tool: string): string {
  return MAIN_CLASSES[tool] ?? assert.fail(`${tool} must have a main class`);
}

export interface ToolOutcome {
  readonly code: number;
  /** Standard output and standard error together. */
  readonly output: string;
}

interface Jvm {
  readonly process: ChildProcessWithoutNullStreams;
  readonly lines: AsyncIterator<string, undefined>;
  readonly exitCode: Promise<number>;
}

/** Runs Kafka's tools one after the other in one JVM. If a tool calls `System.exit`, the next one gets a new JVM. */
export class KafkaTools implements AsyncDisposable {
  #jvm: Jvm | undefined;

  /** `words` begin with the name of the tool, such as `kafka-topics`. */
  async run(words: readonly string[], input = ""): Promise<ToolOutcome> {
    const [tool = "", ...args] = words;
    const { process, lines, exitCode } = (this.#jvm ??= await startJvm());
    const request = [input, mainClassOf(tool), ...args].map(encodeURIComponent).join(" ");
    process.stdin.write(`${request}\n`);
    const limit = setTimeout(() => process.kill("SIGKILL"), TOOL_MS_MAX);
    let output = "";
    try {
      for (let next = await lines.next(); next.done !== true; next = await lines.next()) {
        const code = /^exit (\d+)$/.exec(next.value)?.[1];
        if (code !== undefined) return { code: Number(code), output };
        output += `${next.value}\n`;
      }
    } finally {
      clearTimeout(limit);
    }
    this.#jvm = undefined;
    assert.ok(!process.killed, `${tool} must end within ${TOOL_MS_MAX} ms:\n${output}`);
    return { code: await exitCode, output };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#jvm?.process.kill("SIGKILL");
    await this.#jvm?.exitCode;
  }
}

async function startJvm(): Promise<Jvm> {
  // The last class path counts. It begins with the same jars, so the archive of classes still applies.
  const args = [...(await javaToolArgs()), "-cp", await javaToolRunner(), "ToolRunner"];
  const child = startWithPipes("java", args);
  child.stderr.pipe(process.stderr);
  return {
    process: child,
    lines: createInterface({ input: child.stdout })[Symbol.asyncIterator](),
    exitCode: new Promise((resolve) => child.once("close", (code) => resolve(code ?? -1))),
  };
}
