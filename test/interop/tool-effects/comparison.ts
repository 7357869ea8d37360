import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import type { KafkaTools, ToolOutcome } from "../kafka-tools.ts";
import { CaseCluster, HOST, type Surroundings } from "./case-cluster.ts";
import { stateOf } from "./cluster-state.ts";

/** The virtual time in which a change reaches all nodes. */
const SETTLE_MS = 3000;

/**
 * Command lines of one tool, each of which begins with the same state. In a line, `@/NAME` is a file, `'…'` quotes a
 * word, and `$BROKER`, `$CONTROLLER`, `$DIRECTORY` (of node 2) and `$EARLIER` (90 minutes ago) are replaced.
 */
export interface Scene {
  readonly tool: string;
  readonly prepare: (cluster: CaseCluster) => Promise<unknown>;
  readonly files?: Readonly<Record<string, string | object>>;
  readonly input?: string;
  /** Parts of the state that Kafka's tool or the controller chooses at random, or that a listed difference covers. */
  readonly masks?: RegExp;
  /** Both tools make the same change, and Moldau's succeeds. */
  readonly changes?: readonly string[];
  /** Both tools make the same change, and Moldau's reports that a part has failed. */
  readonly changesPartly?: readonly string[];
  /** Neither tool changes anything, and both succeed. */
  readonly keeps?: readonly string[];
  /** Neither tool changes anything, and Moldau's fails. Some of Kafka's tools exit with 0 after an error. */
  readonly refuses?: readonly string[];
  /** Lines with different effects, by the words with which the manual lists the difference. */
  readonly differs?: Readonly<Record<string, readonly string[]>>;
}

const EXPECTATIONS = ["changes", "changesPartly", "keeps", "refuses", "differs"] as const;

export interface Case {
  readonly scene: Scene;
  readonly line: string;
  readonly expected: (typeof EXPECTATIONS)[number];
}

export function casesOf(scene: Scene): Case[] {
  return EXPECTATIONS.flatMap((expected) => {
    const lines =
      expected === "differs" ? Object.values(scene.differs ?? {}).flat() : scene[expected];
    return (lines ?? []).map((line) => ({ scene, line, expected }));
  });
}

/** The words of a case, with the name of the tool and an address. */
export function wordsOf({ scene: { tool }, line }: Case): string[] {
  const words = Array.from(line.matchAll(/'([^']*)'|\S+/g), ([word, quoted]) => quoted ?? word);
  const needsAddress = tool !== "kafka-storage" && !/\$(?:BROKER|CONTROLLER)/.test(line);
  const address = needsAddress ? ["--bootstrap-server", "$BROKER"] : [];
  return tool === "kafka-cluster" ? [tool, ...words, ...address] : [tool, ...address, ...words];
}

interface Effect extends ToolOutcome {
  readonly before: readonly string[];
  /** The lines of the state that were removed and added. */
  readonly changes: readonly string[];
}

/** Runs a line with Kafka's tool on one cluster and with Moldau's on an equal one, and compares the two clusters. */
export async function compare(
  tools: KafkaTools,
  surroundings: Surroundings,
  given: Case,
): Promise<void> {
  const { expected, scene } = given;
  const kafka = await effectOf(surroundings, given, (cluster, words) =>
    cluster.serve(() => tools.run(words, scene.input)),
  );
  const moldau = await effectOf(surroundings, given, (cluster, words) =>
    cluster.moldau(words, scene.input),
  );
  assert.deepEqual(moldau.before, kafka.before);
  const differences = [
    ...onlyIn(kafka.changes, moldau.changes).map((line) => `only Kafka: ${line}`),
    ...onlyIn(moldau.changes, kafka.changes).map((line) => `only Moldau: ${line}`),
  ];
  const details = [
    ...differences,
    `Moldau exits with ${moldau.code}: ${JSON.stringify(moldau.output.slice(0, 1000))}`,
    `Kafka exits with ${kafka.code}: ${JSON.stringify(kafka.output.slice(0, 1000))}`,
  ].join("\n");
  const check = (holds: boolean, what: string): void => assert.ok(holds, `${what}\n${details}`);
  const fails = expected === "refuses" || expected === "changesPartly";
  if (expected === "differs") {
    check(differences.length > 0, "a listed difference must exist");
    return;
  }
  check(differences.length === 0, "both tools must leave the same state");
  const isChanged = kafka.changes.length > 0;
  check(
    isChanged === expected.startsWith("changes"),
    `the state must ${isChanged ? "stay" : "change"}`,
  );
  check(fails || kafka.code === 0, "Kafka's tool must succeed");
  check(fails === (moldau.code !== 0), `Moldau's tool must ${fails ? "fail" : "succeed"}`);
}

async function effectOf(
  surroundings: Surroundings,
  given: Case,
  run: (cluster: CaseCluster, words: readonly string[]) => Promise<ToolOutcome>,
): Promise<Effect> {
  const { prepare, files, masks } = given.scene;
  const { folder } = surroundings;
  using cluster = new CaseCluster(surroundings);
  fs.rmSync(folder, { recursive: true, force: true });
  fs.mkdirSync(folder, { recursive: true });
  for (const [name, content] of Object.entries({ client: "client.id=tool", ...files })) {
    const text = typeof content === "string" ? content : JSON.stringify(content);
    fs.writeFileSync(join(folder, name), expand(cluster, text));
  }
  const settledState = async (): Promise<string[]> => {
    await cluster.time.advance(SETTLE_MS);
    const lines = await cluster.time.passDuring(() => stateOf(cluster));
    return masks === undefined ? lines : lines.map((line) => line.replace(masks, "…"));
  };
  await cluster.time.passDuring(() => prepare(cluster));
  const before = await settledState();
  const outcome = await run(
    cluster,
    wordsOf(given).map((word) => expand(cluster, word)),
  );
  const after = await settledState();
  const changes = [
    ...onlyIn(before, after).map((line) => `- ${line}`),
    ...onlyIn(after, before).map((line) => `+ ${line}`),
  ];
  return { ...outcome, before, changes };
}

function expand(cluster: CaseCluster, text: string): string {
  const { folder, startMs } = cluster.surroundings;
  return text
    .replaceAll("@/", `${folder}/`)
    .replace("$BROKER", cluster.brokerAddress())
    .replaceAll("$CONTROLLER", `${HOST}:${cluster.controllerPort()}`)
    .replace("$DIRECTORY", cluster.nodes.get(2)?.state.logManager.metadataDirectory.id ?? "")
    .replace("$EARLIER", new Date(startMs - 90 * 60_000).toISOString().slice(0, -1));
}

function onlyIn(lines: readonly string[], others: readonly string[]): string[] {
  const known = new Set(others);
  return lines.filter((line) => !known.has(line));
}
