import { UnusableSchema, type SchemaProblem } from "../../../common/schemas/schema-problem.ts";
import { RetryLater } from "../failures/handler-errors.ts";
import { isRegistryRequest, outageIn, outageOf, RegistryWait } from "../topics/registry-wait.ts";
import type { ConsumerRecord } from "./consumer-record.ts";
import type { ReadingCore } from "./reading-core.ts";
import { copyRecord } from "./record-copy.ts";
import type { TakenFrom } from "./record-taker.ts";
import { RecordDecodeError } from "./topic-decoder.ts";

/**
 * How long a loop holds a record whose schema is requested. Then it puts the record back, so that a registry that hangs
 * delays no `poll`, rebalance or `close`.
 */
const REGISTRY_PATIENCE_MS = 1_000;

/** The errors of records whose letters a worker writes, so that nothing else waits for them. */
let errors: WeakMap<ConsumerRecord, RecordDecodeError> | undefined;

/**
 * Decodes records as a loop takes them. Subclasses apply `onDecodeError` to records that cannot be decoded.
 *
 * **A record whose schema cannot be fetched is not invalid**, and skipping it would lose it. It is put back, and loops get
 * no records until the registry answers. They wait as for an empty topic, so the consumer stays in its group.
 */
export abstract class RecordDecoding<P extends TakenFrom, R extends ConsumerRecord> {
  /** The copies that an asynchronous codec is decoding. */
  readonly pendingCopies = new Map<ConsumerRecord, Promise<unknown>>();
  readonly #core: ReadingCore<P>;

  constructor(core: ReadingCore<P>) {
    this.#core = core;
  }

  /**
   * Decodes the record in place. Returns whether the program gets it; a promise if a codec works asynchronously or the
   * record is sent to a dead letter topic. Throws {@link RecordDecodeError}.
   */
  decode(from: P, record: R): boolean | Promise<boolean> {
    const { decoder } = from;
    if (decoder === undefined) return true;
    let decoding: Promise<void> | undefined;
    try {
      decoding = decoder.decode(record);
    } catch (thrown) {
      return this.#failed(from, record, thrown);
    }
    return decoding === undefined || this.#decodeLater(from, record, decoding);
  }

  /** Decodes copies of records for another attempt. */
  async decodeCopies(
    { decoder }: P,
    records: readonly ConsumerRecord[],
  ): Promise<ConsumerRecord[]> {
    const copies = records.map((record) => copyRecord(record));
    try {
      for (const copy of copies) {
        if (decoder === undefined) copy.decoded(copy.keyBytes, copy.valueBytes, undefined);
        else await this.#track(copy, decoder.decode(copy));
      }
    } catch (cause) {
      if (outageIn(cause) === undefined) throw cause;
      throw registryOutage(cause);
    }
    return copies;
  }

  #track(copy: ConsumerRecord, decoding: Promise<void> | undefined): Promise<void> | undefined {
    if (decoding !== undefined) this.pendingCopies.set(copy, decoding);
    return decoding?.finally(() => this.pendingCopies.delete(copy));
  }

  /** The error of a record that the loop has got although it cannot be decoded. */
  errorOf(record: ConsumerRecord): RecordDecodeError | undefined {
    return errors?.get(record);
  }

  protected keepError(record: R, error: RecordDecodeError): true {
    (errors ??= new WeakMap()).set(record, error);
    return true;
  }

  /** Throws the error, or returns whether the loop gets the record. Only a loop that writes its dead letter does. */
  protected abstract failed(from: P, record: R, thrown: unknown): boolean | Promise<false>;

  /** Makes the record the next one to take, without counting a delivery. */
  protected abstract postpone(from: P, record: R): void;

  /** The record waits for the registry. */
  protected onOutage?(from: P, record: R, outage: SchemaProblem): void;

  async #decodeLater(from: P, record: R, decoding: Promise<void>): Promise<boolean> {
    const { seeks } = from;
    if (isRegistryRequest(decoding) && !(await this.#settlesSoon(decoding))) {
      return (
        from.seeks === seeks &&
        this.#holdUp(
          from,
          record,
          outageOf(() => decoding),
        )
      );
    }
    try {
      await decoding;
      return true;
    } catch (thrown) {
      // The program has moved the position meanwhile, and putting the record back would undo that.
      if (from.seeks !== seeks) return false;
      return this.#failed(from, record, thrown);
    }
  }

  #settlesSoon(decoding: Promise<void>): Promise<boolean> {
    const { cluster, closing: signal } = this.#core;
    const settled = decoding.catch(() => undefined);
    return cluster
      .deadline({ timeoutMs: REGISTRY_PATIENCE_MS, signal })
      .within(settled)
      .then(
        () => true,
        () => false,
      );
  }

  #failed(from: P, record: R, thrown: unknown): boolean | Promise<false> {
    const outage = outageIn(thrown);
    if (outage !== undefined) return this.#holdUp(from, record, Promise.resolve(outage));
    if (thrown instanceof RecordDecodeError && thrown.cause instanceof UnusableSchema) {
      this.postpone(from, record);
      throw thrown.cause;
    }
    return this.failed(from, record, thrown);
  }

  #holdUp(from: P, record: R, first: Promise<SchemaProblem | undefined>): false {
    const core = this.#core;
    this.postpone(from, record);
    if (core.isHeldUp) return false;
    core.isHeldUp = true;
    void this.#waitForRegistry(from, record, first).finally(() => {
      core.isHeldUp = false;
      core.wakeLoop();
    });
    return false;
  }

  /** Resolves when the registry answers, or when the consumer no longer needs the record. Never rejects. */
  async #waitForRegistry(
    from: P,
    record: R,
    first: Promise<SchemaProblem | undefined>,
  ): Promise<void> {
    const { seeks } = from;
    const wait = new RegistryWait(this.#core.cluster, record.topic, this.#core.closing);
    let outage = await first;
    while (outage !== undefined && !from.isGone && from.seeks === seeks) {
      this.onOutage?.(from, record, outage);
      outage = await wait.retry(outage, () => from.decoder?.decode(record));
    }
  }
}

export function registryOutage(cause: unknown): RetryLater {
  return new RetryLater("its schema cannot be fetched", { cause });
}
