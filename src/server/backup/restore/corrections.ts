/** Records that a restore adds to `_schemas`, `__consumer_offsets` and `__share_group_state`. */
import { metadataWithin } from "../../../common/records/done-note.ts";
import { decodeGroupRecord, encodeGroupRecord } from "../../coordinator/group/group-records.ts";
import type { StoredRecord } from "../../coordinator/runtime/coordinator-machine.ts";
import { Timeline } from "../../coordinator/runtime/timeline.ts";
import { ShareStateMachine, stateKey } from "../../coordinator/share/share-state-machine.ts";
import type { SharePartitionKey } from "../../coordinator/share/share-state-records.ts";
import { batchesWithin } from "../../coordinator/share/state-batches.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import type { RecordBatchView } from "../../../common/records/record-batch.ts";
import { partitionIdKey } from "../../tiering/catalogue/remote-segment.ts";

const SKIPPED_SCHEMA_IDS = 100_000;
const COMMIT_MARKER = 1;

/** The parts of a `RestorePlan` that corrections read. */
interface SavedEnds {
  readonly image: MetadataImage;
  readonly partitions: ReadonlyMap<string, { readonly endOffset: number }>;
  readonly point: { readonly timeMs: number };
}

export interface Correction {
  read(batch: RecordBatchView): void;
  records(): StoredRecord[];
}

export function createCorrection(
  topic: string,
  plan: SavedEnds,
  generations: number,
): Correction | undefined {
  if (topic === "_schemas") return skipSchemaIds(generations);
  if (topic === "__share_group_state") return limitShareOffsets(plan);
  return topic === "__consumer_offsets" ? limitOffsets(plan) : undefined;
}

/**
 * Skips schema ids, because clients may have cached ids that were assigned after the point. It writes the
 * registry's marker for used ids.
 */
export function skipSchemaIds(generations: number, { usedId = 0 } = {}): Correction {
  let highest = usedId;
  return {
    read(batch) {
      for (const { value } of batch.records()) {
        for (const [, id] of String(value).matchAll(/[{,]"id(?:Max)?":(\d+)/g))
          highest = Math.max(highest, Number(id));
      }
    },
    records() {
      const key = { keytype: "NOOP", subject: "moldau-used-ids:*", magic: 0 };
      const value = { idMax: highest + generations * SKIPPED_SCHEMA_IDS };
      return [{ key: Buffer.from(JSON.stringify(key)), value: Buffer.from(JSON.stringify(value)) }];
    },
  };
}

/**
 * Lowers committed offsets to the end of their partition, because a group beyond the end would skip new
 * records.
 */
function limitOffsets({ image, partitions }: SavedEnds): Correction {
  type Commits = Map<
    string,
    { readonly position: number; readonly lowered: StoredRecord | undefined }
  >;
  const committed: Commits = new Map();
  const pending = new Map<number, Commits>();
  const lower = (key: Buffer, value: Buffer | null): StoredRecord | undefined => {
    const record = decodeGroupRecord(key, value);
    if (record?.kind !== "offset-commit" || record.value === null) return undefined;
    const topicId = image.topic(record.topic)?.id ?? "";
    const offset =
      partitions.get(partitionIdKey({ topicId, partition: record.partition }))?.endOffset ?? 0;
    const metadata = metadataWithin(record.value, offset);
    if (metadata !== record.value.metadata && record.value.offset <= offset)
      return encodeGroupRecord({ ...record, value: { ...record.value, metadata } });
    if (record.value.offset <= offset) return undefined;
    return encodeGroupRecord({ ...record, value: { ...record.value, offset, leaderEpoch: -1 } });
  };
  return {
    read(batch) {
      const commits: Commits = batch.isTransactional
        ? (pending.get(batch.producerId) ?? new Map())
        : committed;
      for (const { key, value, offset: position } of batch.records()) {
        if (key === null) continue;
        if (!batch.isControl)
          commits.set(key.toString("latin1"), { position, lowered: lower(key, value) });
        else if (key.readInt16BE(2) === COMMIT_MARKER) {
          for (const [name, commit] of commits)
            if (commit.position > (committed.get(name)?.position ?? -1))
              committed.set(name, commit);
        }
      }
      if (batch.isControl) pending.delete(batch.producerId);
      else if (batch.isTransactional) pending.set(batch.producerId, commits);
    },
    records: () => [...committed.values()].flatMap(({ lowered }) => lowered ?? []),
  };
}

/**
 * Lowers the state of share groups to the end of each partition. Otherwise new records at acknowledged
 * offsets would count as delivered.
 */
function limitShareOffsets({ partitions, point }: SavedEnds): Correction {
  const timeline = new Timeline();
  timeline.tracking = false;
  const machine = new ShareStateMachine({ timeline });
  const keys = new Map<string, SharePartitionKey>();
  const lower = (key: SharePartitionKey): StoredRecord | undefined => {
    const state = machine.state(key);
    if (state === undefined) return undefined;
    const end = partitions.get(partitionIdKey(key))?.endOffset ?? 0;
    if (state.startOffset <= end && state.batches.every(({ lastOffset }) => lastOffset < end))
      return undefined;
    const value = {
      snapshotEpoch: state.snapshotEpoch + 1,
      stateEpoch: state.stateEpoch,
      leaderEpoch: state.leaderEpoch,
      startOffset: Math.min(state.startOffset, end),
      deliveryCompleteCount: -1,
      createTimestamp: point.timeMs,
      writeTimestamp: point.timeMs,
      stateBatches: batchesWithin(state.batches, state.startOffset, end),
    };
    return machine.encode({ kind: "snapshot", key, value });
  };
  return {
    read(batch) {
      if (batch.isControl) return;
      for (const { key, value, offset } of batch.records()) {
        const record = key === null ? undefined : machine.decode(key, value);
        if (record === undefined) continue;
        machine.replay(record, offset);
        keys.set(stateKey(record.key), record.key);
      }
    },
    records: () => [...keys.values()].flatMap((key) => lower(key) ?? []),
  };
}
