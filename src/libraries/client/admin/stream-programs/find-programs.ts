import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { AuthorizationError } from "../../errors/errors.ts";
import { listOf, oneOf, text } from "../../options/kinds.ts";
import { declareData } from "../../options/options.ts";
import { listTopics } from "../../calls/describe-topics.ts";
import type { PartitionOffset } from "../../calls/log-positions.ts";
import { dataIn, latestValues } from "./latest-values.ts";
import { manifestTopicOf, possiblePrograms } from "./program-names.ts";
import { partitionOffset } from "./rebuild-format.ts";

export const MANIFEST_FORMAT = "moldau-streams";
export const MANIFEST_KEY = "manifest";
/** While this key has a value, no instance starts. */
export const RESET_KEY = "reset";
/** Names the sources between a reset and the next start, when there is no manifest. */
export const LAST_RESET_KEY = "last-reset";

const OWN_KEYS = /^(?:manifest$|reset$|last-reset$|offset:)/;

const manifest = declareData({
  format: oneOf(MANIFEST_FORMAT).required(),
  program: text().required(),
  sources: listOf(text()).required(),
  tableSources: listOf(text()).or([]),
  internalTopics: listOf(text()).or([]),
});
const reset = declareData({ before: listOf(partitionOffset).required(), steps: listOf(text()) });

/** What the manifest topic says about a program. */
export interface FoundProgram {
  readonly name: string;
  /** The topics in which its group has offsets, without the internal ones. */
  readonly sources: readonly string[];
  /** The sources that it reads as tables. */
  readonly tableSources: readonly string[];
  /** The changelog and repartition topics that it has created. */
  readonly internalTopics: readonly string[];
  readonly isResetting: boolean;
  /** The group's offsets before a reset that was interrupted. */
  readonly offsetsBeforeReset: readonly PartitionOffset[] | undefined;
  /** The steps of an unfinished reset, unless it is one of the whole program. */
  readonly resettingSteps: readonly string[] | undefined;
  /** The keys in its manifest topic. */
  readonly keys: readonly string[];
}

export async function findProgram(
  cluster: Cluster,
  name: string,
  call: CallOptions = {},
): Promise<FoundProgram | undefined> {
  const values = await latestValues(cluster, manifestTopicOf(name), Infinity, call, OWN_KEYS);
  const found = dataIn(values.get(MANIFEST_KEY) ?? values.get(LAST_RESET_KEY), manifest);
  if (found?.program !== name) return undefined;
  const { sources, tableSources } = found;
  // The right to write a manifest must not be enough to have an operator delete any topic.
  const isOwn = (topic: string): boolean =>
    topic.startsWith(`${name}-`) &&
    /-(?:changelog|repartition)$/.test(topic) &&
    !sources.includes(topic);
  return {
    name,
    sources,
    tableSources,
    internalTopics: found.internalTopics.filter(isOwn),
    isResetting: values.has(RESET_KEY),
    offsetsBeforeReset: dataIn(values.get(RESET_KEY), reset)?.before,
    resettingSteps: resettingStepsIn(values),
    keys: [...values.keys()],
  };
}

export function resettingStepsIn(
  values: ReadonlyMap<string, Buffer>,
): readonly string[] | undefined {
  return dataIn(values.get(RESET_KEY), reset)?.steps;
}

/** The start of the command that finishes a reset. Without its `--step`, it would delete the other states too. */
export function resetCommand(program: string, steps: readonly string[] = []): string {
  return [`moldau streams reset ${program}`, ...steps].join(" --step ");
}

export interface FoundPrograms {
  readonly programs: readonly FoundProgram[];
  /** Names whose manifest topic the user may see but not read. */
  readonly notAllowed: readonly string[];
}

/** Finds programs by their topics, because the group of a stopped program looks like any other, and expires. */
export async function findPrograms(
  cluster: Cluster,
  call: CallOptions = {},
): Promise<FoundPrograms> {
  const topics = new Set((await listTopics(cluster, call)).map(({ name }) => name));
  const programs: FoundProgram[] = [];
  const notAllowed: string[] = [];
  for (const name of possiblePrograms(topics)) {
    try {
      const found = await findProgram(cluster, name, call);
      if (found !== undefined) programs.push(found);
    } catch (thrown) {
      if (!(thrown instanceof AuthorizationError)) throw thrown;
      notAllowed.push(name);
    }
  }
  return { programs, notAllowed };
}
