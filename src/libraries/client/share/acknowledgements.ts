import type { KafkaError } from "../errors/errors.ts";
import type { SharePartition } from "./share-partition.ts";

/** Types of acknowledgements in the protocol. */
export const AcknowledgeType = {
  /** There is no record: compaction removed it, or it is a marker. */
  GAP: 0,
  ACCEPT: 1,
  RELEASE: 2,
  REJECT: 3,
  /** The lock starts again, because the record is still in process (KIP-1222). */
  RENEW: 4,
} as const;
export type AcknowledgeType = (typeof AcknowledgeType)[keyof typeof AcknowledgeType];

/** An acknowledgement of neighbouring records in a partition. */
export interface Acknowledgement {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly type: AcknowledgeType;
  /** When the lock of the records expires at the latest, by the monotonic clock. */
  readonly lockedUntilMs: number;
  /** Called once with the broker's error, if there is one. Only set if a caller waits. */
  readonly answered: ((refusal: KafkaError | undefined) => void) | undefined;
}

/** The acknowledgements for one partition in one request. The broker accepts all or none. */
export interface PartitionAcknowledgements {
  readonly partition: SharePartition;
  /** In order of offsets. */
  readonly acknowledgements: readonly Acknowledgement[];
}

export interface AcknowledgementBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** One type for all records. */
  readonly acknowledgeTypes: AcknowledgeType[];
}

/** A range of offsets that its neighbours extend. */
type Growing<T = Acknowledgement> = { -readonly [Field in keyof T]: T[Field] };

interface Queued {
  readonly partition: SharePartition;
  /** Parts of a refused acknowledgement, which are sent separately. */
  readonly parts: (readonly Acknowledgement[])[];
  fresh: Growing[];
}

/** Acknowledgements that wait for the next request to a broker, by partition. */
export class Acknowledgements {
  readonly #queued = new Map<string, Queued>();
  #isUrgent = false;

  get isEmpty(): boolean {
    return this.#queued.size === 0;
  }

  /** Whether a caller waits for the response, so that the request should be sent soon. */
  get isUrgent(): boolean {
    return this.#isUrgent;
  }

  /** Whether there are renewals, which a ShareFetch for records cannot have. */
  get hasRenewals(): boolean {
    return [...this.#queued.values()].some(({ parts, fresh }) =>
      [fresh, ...parts].some((part) => part.some(isRenewal)),
    );
  }

  /** Keys of partitions with acknowledgements. */
  get keys(): Iterable<string> {
    return this.#queued.keys();
  }

  add(partition: SharePartition, acknowledgement: Acknowledgement): void {
    const { fresh } = this.#of(partition);
    if (acknowledgement.answered !== undefined) this.#isUrgent = true;
    const last = fresh.at(-1);
    if (last === undefined || !continues(last, acknowledgement)) {
      fresh.push({ ...acknowledgement });
      return;
    }
    last.lastOffset = acknowledgement.lastOffset;
    last.lockedUntilMs = Math.min(last.lockedUntilMs, acknowledgement.lockedUntilMs);
  }

  /** Adds a part of a refused acknowledgement, to be sent separately. */
  addPart({ partition, acknowledgements }: PartitionAcknowledgements): void {
    this.#of(partition).parts.push(acknowledgements);
    this.#isUrgent = true;
  }

  /** Takes the acknowledgements for the next request, for each partition those that can be sent together. */
  take(): PartitionAcknowledgements[] {
    const taken: PartitionAcknowledgements[] = [];
    this.#isUrgent = false;
    for (const [key, queued] of this.#queued) {
      const { partition, parts, fresh } = queued;
      let acknowledgements = parts.shift();
      if (acknowledgements === undefined) {
        queued.fresh = [];
        acknowledgements = inOrder(fresh, parts);
      }
      taken.push({ partition, acknowledgements });
      if (parts.length === 0 && queued.fresh.length === 0) this.#queued.delete(key);
      else this.#isUrgent = true;
    }
    return taken;
  }

  #of(partition: SharePartition): Queued {
    let queued = this.#queued.get(partition.key);
    if (queued === undefined) {
      queued = { partition, parts: [], fresh: [] };
      this.#queued.set(partition.key, queued);
    }
    return queued;
  }
}

export function isRenewal({ type }: Acknowledgement): boolean {
  return type === AcknowledgeType.RENEW;
}

function continues(before: Acknowledgement, next: Acknowledgement): boolean {
  return (
    before.answered === undefined &&
    next.answered === undefined &&
    before.type === next.type &&
    before.lastOffset + 1 === next.firstOffset
  );
}

/**
 * Sorts by offset. A record whose lock expired may be delivered to the same member again and have two acknowledgements:
 * the second one becomes a separate part.
 */
function inOrder(
  acknowledgements: readonly Acknowledgement[],
  parts: (readonly Acknowledgement[])[],
): Acknowledgement[] {
  const sorted = acknowledgements.toSorted((a, b) => a.firstOffset - b.firstOffset);
  let lastOffset = -1;
  return sorted.filter((one) => {
    const isFirst = one.firstOffset > lastOffset;
    if (isFirst) lastOffset = one.lastOffset;
    else parts.push([one]);
    return isFirst;
  });
}

/** Encodes acknowledgements, which are in order of offsets. Neighbours of the same type share a batch. */
export function batchesOf(acknowledgements: readonly Acknowledgement[]): AcknowledgementBatch[] {
  const batches: Growing<AcknowledgementBatch>[] = [];
  for (const { firstOffset, lastOffset, type } of acknowledgements) {
    const last = batches.at(-1);
    if (last?.acknowledgeTypes[0] === type && last.lastOffset + 1 === firstOffset)
      last.lastOffset = lastOffset;
    else batches.push({ firstOffset, lastOffset, acknowledgeTypes: [type] });
  }
  return batches;
}

/**
 * Splits a refused acknowledgement in two halves, to separate the invalid records from the others. None for a single
 * record.
 */
export function halvesOf(
  acknowledgements: readonly Acknowledgement[],
): readonly (readonly Acknowledgement[])[] {
  const [only] = acknowledgements;
  if (only === undefined) return [];
  if (acknowledgements.length > 1) {
    const middle = Math.ceil(acknowledgements.length / 2);
    return [acknowledgements.slice(0, middle), acknowledgements.slice(middle)];
  }
  if (only.firstOffset === only.lastOffset) return [];
  const middle = Math.floor((only.firstOffset + only.lastOffset) / 2);
  return [[{ ...only, lastOffset: middle }], [{ ...only, firstOffset: middle + 1 }]];
}
