import { createHash } from "node:crypto";
import { MANIFEST_FORMAT } from "../../client/admin/stream-programs/find-programs.ts";
import { dataIn } from "../../client/admin/stream-programs/latest-values.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import { count, flag, listOf, offset, oneOf, settings, text } from "../../client/options/kinds.ts";
import { declareData } from "../../client/options/options.ts";
import type { StepSettings } from "../topology/description.ts";
import type { Plan, StepStart } from "../topology/plan.ts";
import { refusal } from "./refusal.ts";
import {
  outlineStep,
  REBUILDS_VERSION,
  rebuildsField,
  type OutlineStep,
  type Rebuilds,
} from "../../client/admin/stream-programs/rebuild-format.ts";

/** Increment it when an older version of Moldau would misread the manifest or the topics that it lists. */
const MANIFEST_VERSION = 2;

/**
 * Instances that only know version 1 would lose the records in sorters and the pending responses of
 * foreign-key joins, and misread stream joins and key indexes. Without internal topics, they can run.
 */
export function requiredVersion(topics: readonly InternalTopic[]): number {
  return topics.length === 0 ? 1 : MANIFEST_VERSION;
}

export interface KnownTopic {
  readonly topic: string;
  /** The topic id. It is missing until an internal topic has been created. */
  readonly topicId?: string | undefined;
  readonly partitions: number;
}

/** The changelog of a store, or a repartition topic. */
export interface InternalTopic extends KnownTopic {
  readonly role: "changelog" | "repartition";
  /** The name of the store or repartition in the plan. */
  readonly name: string;
  readonly step: string;
  readonly format: StepSettings;
  /**
   * Identifies the state in a changelog, in the ids of results that time triggers. It outlasts a renaming and a restore.
   * State from 0.3.0 or earlier has none, so that its results keep their ids.
   */
  readonly stateId?: string | undefined;
  /** The sources and changelogs that feed the sides of a join. A manifest may lack them until the next start. */
  readonly left?: readonly string[] | undefined;
  readonly right?: readonly string[] | undefined;
  /** The input topics of the stage that feed a store. Older manifests lack this field and the next two. */
  readonly inputs?: readonly string[] | undefined;
  /** The changelogs that a regroup or a join of tables follows, with the steps in between. */
  readonly tables?: readonly string[] | undefined;
  /** The sinks and internal topics that the records of a repartition reach. */
  readonly feeds?: readonly string[] | undefined;
  /** Present in the changelog of a step that withholds its earliest results. */
  readonly start?: StepStart | undefined;
}

/** The sum of the group's offsets in a topic. */
export interface OffsetSum {
  readonly topic: string;
  readonly sum: number;
}

/** The topic of a step that the program has lacked since a rollback. */
interface SuspendedTopic extends InternalTopic {
  /** How far the program had read at the rollback. */
  readonly offsetSums: readonly OffsetSum[];
}

/** The topic of a dropped step, until it has been deleted. */
export interface RetiredTopic extends InternalTopic {
  readonly retiredMs: number;
}

/** The topics and layout on which all instances of a program agree. */
export interface Manifest {
  readonly version: number;
  /** A counter that grows with each write. */
  readonly revision: number;
  readonly layout: string;
  readonly formerLayouts: readonly string[];
  readonly inputs: readonly KnownTopic[];
  readonly tableSources: readonly string[];
  readonly topics: readonly InternalTopic[];
  readonly retired: readonly RetiredTopic[];
  readonly suspended: readonly SuspendedTopic[];
  /** The steps of the version that has started last. Older manifests lack them. */
  readonly steps?: readonly OutlineStep[] | undefined;
  /** Whether the version that has started last waits for deferred results. Older manifests lack it. */
  readonly inOrder?: boolean | undefined;
  /** See `OrderChoice`. Older manifests lack it. */
  readonly exactUpdates?: boolean | undefined;
  /** See `OrderChoice`. Older manifests lack it, and so do those of programs without such lookups. */
  readonly withoutFirstRows?: readonly string[] | undefined;
  /** Present after a reset of single steps. */
  readonly rebuilds?: Rebuilds | undefined;
}

export type ManifestChange = Readonly<Record<"previous" | "next", Manifest>>;

const known = { topic: text().required(), topicId: text(), partitions: count(1).required() };
const internal = {
  ...known,
  role: oneOf("changelog", "repartition").required(),
  name: text().required(),
  step: text().required(),
  format: settings().required(),
  stateId: text(),
  left: listOf(text()),
  right: listOf(text()),
  inputs: listOf(text()),
  tables: listOf(text()),
  feeds: listOf(text()),
  start: declareData({ from: oneOf("history", "now").required(), time: offset().required() }),
};
const offsetSums = listOf(
  declareData({ topic: text().required(), sum: offset().required() }),
).required();
const header = declareData({
  format: oneOf(MANIFEST_FORMAT).required(),
  program: text().required(),
  version: count(1).required(),
});
const body = declareData({
  revision: count(1).required(),
  layout: text().required(),
  formerLayouts: listOf(text()).required(),
  inputs: listOf(declareData(known)).required(),
  tableSources: listOf(text()).required(),
  topics: listOf(declareData(internal)).required(),
  retired: listOf(declareData({ ...internal, retiredMs: offset().required() })).required(),
  suspended: listOf(declareData({ ...internal, offsetSums })).or([]),
  steps: listOf(outlineStep),
  inOrder: flag(),
  exactUpdates: flag(),
  withoutFirstRows: listOf(text()),
  rebuilds: rebuildsField,
});

export function encodeManifest(plan: Plan, manifest: Manifest): string {
  return JSON.stringify({
    format: MANIFEST_FORMAT,
    program: plan.name,
    ...manifest,
    sources: manifest.inputs.map(({ topic }) => topic),
    internalTopics: [...manifest.topics, ...manifest.retired, ...manifest.suspended].map(
      ({ topic }) => topic,
    ),
  });
}

export function decodeManifest(program: string, value: Buffer): Manifest {
  const found = dataIn(value, header);
  if (found !== undefined && found.version > Math.max(MANIFEST_VERSION, REBUILDS_VERSION)) {
    throw refusal(
      "MANIFEST_UNREADABLE",
      `a newer version of Moldau has written the state of "${program}"`,
      "Upgrade Moldau.",
    );
  }
  const manifest = dataIn(value, body);
  if (found?.program === program && manifest !== undefined)
    return { ...manifest, version: found.version };
  throw foreignManifest(program);
}

export function foreignManifest(program: string): Error {
  return refusal(
    "MANIFEST_UNREADABLE",
    `the topic "${manifestTopicOf(program)}" is not the manifest of the stream program "${program}"`,
    "Give the program another name, or delete the topic if nothing else uses it.",
  );
}

/** Whether two manifests are equal, ignoring the revision and the order of fields. */
export function isSameManifest(a: Manifest, b: Manifest): boolean {
  return canonical({ ...a, revision: 0 }) === canonical({ ...b, revision: 0 });
}

/**
 * A hash of the stages with their inputs and stores. Instances with the same layout can hand tasks to each other, even if
 * their stateless steps differ.
 */
export function layoutOf(plan: Plan): string {
  const parts = plan.stages.flatMap(({ name: stage, inputs, stores }) => [
    ...inputs.map(({ topic }) => canonical({ stage, topic })),
    ...stores.map(({ name, kind, format }) => canonical({ stage, name, kind, format })),
  ]);
  for (const { name, from, format } of plan.repartitions)
    parts.push(canonical({ name, from, format }));
  return createHash("sha256").update(parts.sort().join("\n")).digest("hex").slice(0, 16);
}

/** No plan has this layout, so each instance that finds it in the manifest stops. */
export const NO_LAYOUT = "handover";

function canonical(data: object): string {
  return JSON.stringify(data, (_name, value: unknown) => {
    if (typeof value !== "object" || value === null || Array.isArray(value)) return value;
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
}
