import { crc32c } from "../../../common/core/crc32c.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { deadLetterTopicsOf } from "../../../libraries/client/calls/letter-offsets.ts";
import type { AnyGroupDescription } from "../../../libraries/client/calls/describe-groups.ts";
import { AuthorizationError } from "../../../libraries/client/errors/errors.ts";
import { groupOffsetsOf, type GroupOffsets } from "../groups/group-positions.ts";
import type { GroupListing } from "../../../libraries/client/calls/groups.ts";
import type { GroupFailure } from "../shared/group-api.ts";
import type { GroupSample } from "./cluster-sample.ts";
import type { RecentChanges } from "./recent-changes.ts";
import { captureReportOf } from "../../admin/capture-health.ts";
import type { GroupPosition } from "../../changes/groups/read-groups.ts";

/** Groups described per sample. The others follow in later samples. */
const DESCRIBED_MAX = 50;
/** Groups per request for offsets, so that no response blocks the event loop for long. */
const OFFSETS_CHUNK = 100;
/** The offsets of every group are fetched at least this often, even if the broker has counted no commit. */
const ROUND_MS = 10_000;
const CALL_MAX_MS = 5000;

/** Members of a group and their assignment, from its last description. */
type Membership = Pick<GroupSample, "members" | "clients" | "reads" | "assignmentHash">;

const NO_MEMBERS: Membership = { members: 0, reads: new Map(), assignmentHash: "" };
const NO_OFFSETS: GroupSample["committed"] = new Map();

interface Known {
  listing: GroupListing;
  membership: Membership;
  committed: GroupSample["committed"];
  shareLags: GroupSample["committed"];
  unstarted: GroupOffsets["unstarted"];
  deadLetterTopics: readonly string[];
  lacksReruns?: boolean;
  failure: GroupFailure | undefined;
  waiting?: GroupSample["waiting"];
  capture?: GroupSample["capture"];
  missing: GroupSample["missing"];
  starts: number;
  /** The epoch of an empty group. It grows with members that come and go between two samples. */
  emptyEpoch: number | undefined;
  sample: GroupSample | undefined;
}

/** Fetches groups, their members and committed offsets, but only what may have changed since the last sample. */
export class GroupSampler {
  readonly #kafka: Kafka;
  readonly #nowMs: () => number;
  readonly #groups = new Map<string, Known>();
  #roundBeganMs = -Infinity;
  /** Groups whose offsets this round has not fetched yet. */
  #round: string[] = [];
  /** Groups to describe next, in this order. */
  #toDescribe: string[] = [];

  constructor(kafka: Kafka) {
    this.#kafka = kafka;
    this.#nowMs = () => kafka.cluster.platform.clock.monotonicMs();
  }

  /** All groups. An unchanged group is the same object as in the sample before. */
  async sample(moved: RecentChanges): Promise<readonly GroupSample[]> {
    const listings = await this.#kafka.admin.listGroups({ timeoutMs: CALL_MAX_MS });
    const changed = this.#takeListings(listings);
    await this.#learnOffsets(this.#offsetsToAsk(moved, changed));
    await this.#learnMembers(changed);
    return [...this.#groups].map(([name, known]) => (known.sample ??= sampleOf(name, known)));
  }

  /** Stores the listed groups; returns the names of those that are new or in another state. */
  #takeListings(listings: readonly GroupListing[]): ReadonlySet<string> {
    const changed = new Set<string>();
    const alive = new Set<string>();
    for (const listing of listings) {
      const { group, state, type } = listing;
      alive.add(group);
      const known = this.#groups.get(group);
      if (known === undefined) {
        this.#groups.set(group, {
          listing,
          membership: NO_MEMBERS,
          committed: NO_OFFSETS,
          shareLags: NO_OFFSETS,
          unstarted: [],
          deadLetterTopics: [],
          failure: undefined,
          missing: "unknown",
          starts: 0,
          emptyEpoch: undefined,
          sample: undefined,
        });
        changed.add(group);
      } else if (known.listing.state !== state || known.listing.type !== type) {
        if (!isBusy(known)) known.starts++;
        known.emptyEpoch = undefined;
        known.listing = listing;
        known.sample = undefined;
        changed.add(group);
      }
    }
    for (const name of this.#groups.keys()) if (!alive.has(name)) this.#groups.delete(name);
    return changed;
  }

  #offsetsToAsk(
    { groups, topics, periodMs }: RecentChanges,
    changed: ReadonlySet<string>,
  ): readonly GroupListing[] {
    const nowMs = this.#nowMs();
    if (this.#round.length === 0 && nowMs - this.#roundBeganMs >= ROUND_MS) {
      this.#round = [...this.#groups.keys()];
      this.#roundBeganMs = nowMs;
    }
    const share = Math.ceil((this.#groups.size * periodMs) / ROUND_MS);
    const due = new Set([...(groups ?? []), ...changed, ...this.#round.splice(0, share)]);
    const isWanted = ([name, known]: readonly [string, Known]): boolean => {
      if (groups === undefined || due.has(name) || known.missing === "unknown") return true;
      if (known.listing.type !== "Share") return false;
      // Brokers do not count acknowledgements, and the lag of a share group also changes with each write.
      return (
        isBusy(known) || [...known.committed.keys()].some((topic) => topics?.has(topic) ?? true)
      );
    };
    return [...this.#groups].filter(isWanted).map(([, { listing }]) => listing);
  }

  async #learnOffsets(groups: readonly GroupListing[]): Promise<void> {
    for (let from = 0; from < groups.length; from += OFFSETS_CHUNK) {
      const some = groups.slice(from, from + OFFSETS_CHUNK);
      const found = await groupOffsetsOf(this.#kafka, some, { timeoutMs: CALL_MAX_MS });
      for (const { name, value, error } of found) {
        const known = this.#groups.get(name);
        if (known === undefined) continue;
        if (value !== undefined) learnPositions(known, value, undefined);
        else if (error instanceof AuthorizationError)
          learnPositions(known, { positions: [], unstarted: [] }, "not allowed");
      }
    }
  }

  /** Describes groups that changed, and some of the others in turn. */
  async #learnMembers(changed: ReadonlySet<string>): Promise<void> {
    for (const known of this.#groups.values()) {
      if (isBusy(known) || known.membership.members === 0) continue;
      known.membership = NO_MEMBERS;
      known.sample = undefined;
    }
    if (this.#toDescribe.length === 0) this.#toDescribe = [...this.#groups.keys()];
    const names = [...changed].filter((name) => isBusy(this.#groups.get(name)!));
    while (names.length < DESCRIBED_MAX && this.#toDescribe.length > 0) {
      const name = this.#toDescribe.shift() ?? "";
      const known = this.#groups.get(name);
      if (known !== undefined && isDescribed(known) && !changed.has(name)) names.push(name);
    }
    const selectors = names.flatMap((group) => {
      const known = this.#groups.get(group);
      return known !== undefined && isDescribed(known) ? [{ group, type: known.listing.type }] : [];
    });
    if (selectors.length === 0) return;
    const described = await this.#kafka.admin.describeGroups(selectors, { timeoutMs: CALL_MAX_MS });
    for (const { name, value } of described) {
      const known = this.#groups.get(name);
      if (known === undefined || value === undefined) continue;
      if (!isBusy(known)) {
        if ("groupEpoch" in value) noteEmptyEpoch(known, value.groupEpoch);
        continue;
      }
      const now = membersOf(value);
      // A classic group has no assignment during a rebalance. Keep the last one until then.
      const isUnassigned = now.members > 0 && now.reads.size === 0;
      const membership = isUnassigned ? { ...now, reads: known.membership.reads } : now;
      if (
        membership.assignmentHash === known.membership.assignmentHash &&
        membership.members === known.membership.members
      )
        continue;
      known.membership = membership;
      known.sample = undefined;
    }
  }
}

function isBusy({ listing: { state } }: Known): boolean {
  return state !== "Empty" && state !== "Dead";
}

/** The description of an empty classic group says nothing. Its new members wait for others, so samples see them. */
function isDescribed(known: Known): boolean {
  return isBusy(known) || (known.listing.type === "Consumer" && known.committed.size > 0);
}

function noteEmptyEpoch(known: Known, epoch: number): void {
  if (epoch > (known.emptyEpoch ?? epoch)) {
    known.starts++;
    known.sample = undefined;
  }
  known.emptyEpoch = epoch;
}

function membersOf({ members }: AnyGroupDescription): Membership {
  const reads = new Map<string, number[]>();
  const assignments: string[] = [];
  for (const { memberId, assignment } of members) {
    const assigned: string[] = [];
    for (const { topic, partition } of assignment) {
      reads.getOrInsert(topic, []).push(partition);
      assigned.push(`${topic}-${partition}`);
    }
    assignments.push(`${memberId} ${assigned.sort().join(" ")}`);
  }
  const text = Buffer.from(assignments.sort().join("\n"));
  const clients = members.map(({ clientId, host }) => ({ clientId, host }));
  return { members: members.length, clients, reads, assignmentHash: crc32c(text).toString(16) };
}

function learnPositions(
  known: Known,
  { positions, unstarted, rerunTopics }: GroupOffsets,
  missing: GroupSample["missing"],
): void {
  const lags = positions.flatMap(({ topic, partition, shareLag }) =>
    shareLag === undefined ? [] : [{ topic, partition, offset: shareLag }],
  );
  const deadLetterTopics = deadLetterTopicsOf(positions);
  const failure = oldestFailureOf(positions);
  const waiting = waitingKeysOf(positions);
  const capture = captureReportOf(known.listing.group, positions);
  const isKnown =
    JSON.stringify(known.capture) === JSON.stringify(capture) &&
    JSON.stringify(known.waiting) === JSON.stringify(waiting) &&
    JSON.stringify(known.failure) === JSON.stringify(failure) &&
    JSON.stringify(known.unstarted) === JSON.stringify(unstarted) &&
    isSame(known.committed, positions) &&
    isSame(known.shareLags, lags) &&
    known.lacksReruns === (rerunTopics === null) &&
    known.deadLetterTopics.join() === deadLetterTopics.join();
  if (isKnown && known.missing === missing) return;
  known.committed = byTopic(positions);
  known.shareLags = byTopic(lags);
  known.unstarted = unstarted;
  known.deadLetterTopics = deadLetterTopics;
  known.lacksReruns = rerunTopics === null;
  known.failure = failure;
  known.waiting = waiting;
  known.capture = capture;
  known.missing = missing;
  known.sample = undefined;
}

function waitingKeysOf(positions: readonly GroupPosition[]): GroupSample["waiting"] {
  const notes = positions.flatMap(({ waiting }) => waiting ?? []);
  const keys = notes.reduce((sum, note) => sum + note.keys.length, 0);
  if (keys === 0) return undefined;
  return { keys, doneSum: notes.reduce((sum, note) => sum + note.doneUntil, 0) };
}

function oldestFailureOf(positions: readonly GroupPosition[]): GroupFailure | undefined {
  const failing = positions.flatMap(({ topic, partition, failure }) =>
    failure === undefined ? [] : [{ topic, partition, ...failure }],
  );
  const [oldest] = failing.sort((a, b) => a.sinceMs - b.sinceMs);
  return oldest && { ...oldest, partitions: failing.length };
}

function isSame(known: GroupSample["committed"], found: readonly GroupPosition[]): boolean {
  let count = 0;
  for (const offsets of known.values()) count += offsets.size;
  return (
    count === found.length &&
    found.every(({ topic, partition, offset }) => known.get(topic)?.get(partition) === offset)
  );
}

function byTopic(offsets: readonly GroupPosition[]): GroupSample["committed"] {
  const topics = new Map<string, Map<number, number>>();
  for (const { topic, partition, offset } of offsets) {
    const of = topics.getOrInsertComputed(topic, () => new Map());
    of.set(partition, offset);
  }
  return topics;
}

function sampleOf(name: string, known: Known): GroupSample {
  const { listing, membership, committed, shareLags, deadLetterTopics, missing, starts } = known;
  return {
    name,
    type: groupType(listing.type),
    state: listing.state,
    ...membership,
    committed,
    starts,
    ...(shareLags.size === 0 ? {} : { shareLags }),
    ...(known.unstarted.length === 0 ? {} : { unstarted: known.unstarted }),
    ...(deadLetterTopics.length === 0 ? {} : { deadLetterTopics }),
    ...(known.lacksReruns && { lacksReruns: true }),
    ...(known.failure && { failure: known.failure }),
    ...(known.capture && { capture: known.capture }),
    ...(known.waiting && { waiting: known.waiting }),
    ...(missing === undefined ? {} : { missing }),
  };
}

/** The type of a group in the console's API. */
export function groupType(type: string): GroupSample["type"] {
  switch (type) {
    case "Classic":
      return "classic";
    case "Consumer":
      return "consumer";
    case "Share":
      return "share";
    case "Streams":
      return "streams";
    default:
      return "unknown";
  }
}
