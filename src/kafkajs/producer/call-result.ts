import type { SetDelivery } from "../../client/producer/batches/record-set.ts";
import type { RecordMetadata } from "./types.ts";

/** Collects the results of a call's partitions. Settles once all have one, with the first error if there is any. */
export class CallResult {
  readonly #resolvers = Promise.withResolvers<RecordMetadata[]>();
  readonly #results: RecordMetadata[] = [];
  #expected = 0;
  #left: number;
  #error: Error | undefined;

  constructor(partitionCount: number) {
    this.#left = partitionCount;
    if (partitionCount === 0) this.#resolvers.resolve([]);
  }

  get promise(): Promise<RecordMetadata[]> {
    return this.#resolvers.promise;
  }

  /** The delivery of the next partition. Results are in the order of these calls. */
  deliveryFor(topicName: string, partition: number): SetDelivery {
    const place = this.#expected++;
    return {
      written: ({ baseOffset, logAppendTimeMs, logStartOffset }) => {
        this.#results[place] = {
          topicName,
          partition,
          errorCode: 0,
          baseOffset: `${baseOffset}`,
          logAppendTime: `${logAppendTimeMs}`,
          logStartOffset: `${logStartOffset}`,
        };
        this.#count();
      },
      failed: (error) => {
        this.#error ??= error;
        this.#count();
      },
    };
  }

  #count(): void {
    if (--this.#left > 0) return;
    if (this.#error === undefined) this.#resolvers.resolve(this.#results);
    else this.#resolvers.reject(this.#error);
  }
}
