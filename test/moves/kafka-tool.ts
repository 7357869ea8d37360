import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import { Command } from "./command.ts";
import type { Site } from "./site.ts";

export interface Assignment {
  readonly topic: string;
  readonly partition: number;
  readonly replicas: readonly number[];
  readonly log_dirs?: readonly string[];
}

/** Runs `kafka-reassign-partitions` with a file of these assignments. */
export function reassign(site: Site, flags: string, partitions: readonly Assignment[]): Command {
  const scratch = scratchFolder();
  const file = join(scratch.path, "moves.json");
  writeFileSync(file, JSON.stringify({ partitions }));
  const command = new Command(
    site,
    `kafka-reassign-partitions ${flags} --reassignment-json-file ${file}`,
  );
  command.ended.finally(() => scratch.remove()).catch(site.fail);
  return command;
}
