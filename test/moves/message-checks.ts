import { jsonLines } from "../cli/moldau.fixture.ts";
import { Command } from "./command.ts";
import type { Partition, Site } from "./site.ts";
import { check } from "./violation.ts";

const LOOK_MS = 100;

/** Resolves when the command has ended, with the topics that began to refuse writes only because they were copied. */
export async function watchPausedWrites(site: Site, command: Command): Promise<string[]> {
  const earlier = new Set(
    site
      .partitions()
      .filter(({ isMoving }) => isMoving)
      .map(({ name }) => name),
  );
  const paused = new Set<string>();
  while (command.isRunning) {
    for (const partition of site.partitions()) {
      const { name, topic, isr, replicas } = partition;
      const refuses = isr.length < Math.min(site.layout.minInsync, replicas.length);
      if (refuses && !hasLaggingReplica(partition) && !earlier.has(name)) paused.add(topic);
    }
    await Promise.race([site.sleep(LOOK_MS), command.ended]);
  }
  return [...paused];
}

/** The command has said that the topic refuses writes, or will after one failure. */
export function checkAnnounced(site: Site, { line, text }: Command, topic: string): void {
  site.note("announced limits of writes", topic);
  const names = new RegExp(`\\b${topic}\\b|and \\d+ (more|other)`);
  const isSaid = text
    .split("\n")
    .some((one) => /acks=all|fewer than its min\.insync/.test(one) && names.test(one));
  check("announced", isSaid, `moldau ${line} does not warn about the writes to ${topic}`);
}

/** The copies of moves are no reason for the health check `replicas` to fail. */
export async function checkHealthDuringMoves(site: Site): Promise<void> {
  if (!site.isAllUp || site.partitions().some(hasLaggingReplica)) return;
  const health = new Command(site, "cluster health");
  await health.ended;
  const found = jsonLines(health.stdout).find((item) => item["check"] === "replicas");
  check(
    "true-health",
    found?.["status"] === "ok",
    `no replica lags, but health says ${JSON.stringify(found)}`,
  );
}

function hasLaggingReplica({ replicas, isr, addingReplicas }: Partition): boolean {
  return replicas.some((id) => !isr.includes(id) && !addingReplicas.includes(id));
}
