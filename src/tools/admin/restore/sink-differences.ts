import { MoldauError } from "../../../common/core/errors.ts";
import { shellWord } from "../../../common/core/shell-word.ts";
import {
  differenceOf,
  type RestoreDifference,
} from "../../../common/protocol/restore-difference.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { possiblePrograms } from "../../../libraries/client/admin/stream-programs/program-names.ts";
import { readStoredManifest } from "../../../libraries/client/admin/stream-programs/stored-manifest.ts";

/** A manifest without a leader must not hold up a restore. */
const MANIFEST_TIMEOUT_MS = 3000;

/** Names the stream programs that write to a topic, because they do not notice that their results are gone. */
export async function sinkDifferences(
  cluster: Cluster,
  target: string,
): Promise<RestoreDifference[]> {
  const names = new Set((await listTopics(cluster, {})).map(({ name }) => name));
  const differences = possiblePrograms(names).map(async (subject) => {
    const writes = await writesTo(cluster, { program: subject, target });
    if (writes === false) return [];
    const message = `The stream program ${subject} ${writes ? "writes" : "may write"} to ${target}, and does not repeat any results that do not return. If it has run since that time, restore its other topics and its offsets to the same time, or compute all results again: moldau streams reset ${shellWord(subject)} --to earliest`;
    return differenceOf("results-missing", { subject, message });
  });
  return (await Promise.all(differences)).flat();
}

/** Resolves with `undefined` if the manifest cannot be read, or does not name all sinks. */
async function writesTo(
  cluster: Cluster,
  { program, target }: Readonly<Record<"program" | "target", string>>,
): Promise<boolean | undefined> {
  try {
    const manifest = await readStoredManifest(cluster, program, { timeoutMs: MANIFEST_TIMEOUT_MS });
    if (manifest === undefined) return false;
    const sinks = manifest.steps?.filter(({ kind }) => kind === "sink").map(({ topic }) => topic);
    if (sinks?.includes(target) === true) return true;
    return sinks === undefined || sinks.includes(undefined) ? undefined : false;
  } catch (error) {
    if (error instanceof MoldauError) return undefined;
    throw error;
  }
}
