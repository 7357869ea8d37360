import { someFailed } from "./producer-error.ts";
import type { RecordMetadata } from "./producer-record.ts";

/** Gets the result of one record or several. Posted records have none. */
export interface Delivery {
  delivered(metadata: RecordMetadata): void;
  failed(error: Error): void;
}

/** One promise for several records. It settles once all have, with the first error if there is one. */
export class GroupDelivery {
  readonly #done = Promise.withResolvers<RecordMetadata[]>();
  readonly promise = this.#done.promise;
  readonly #results: RecordMetadata[] = [];
  readonly #count: number;
  #left: number;
  #failed = 0;
  #error: Error | undefined;

  constructor(count: number) {
    this.#count = count;
    this.#left = count;
    if (count === 0) this.#done.resolve(this.#results);
  }

  /** The delivery of the record at this index. */
  member(place: number): Delivery {
    return new GroupMember(this, place);
  }

  delivered(place: number, metadata: RecordMetadata): void {
    this.#results[place] = metadata;
    this.#settle();
  }

  failed(error: Error): void {
    this.#error ??= error;
    this.#failed++;
    this.#settle();
  }

  #settle(): void {
    this.#left--;
    if (this.#left > 0) return;
    if (this.#error === undefined) this.#done.resolve(this.#results);
    else this.#done.reject(someFailed(this.#error, this.#failed, this.#count));
  }
}

class GroupMember implements Delivery {
  readonly #group: GroupDelivery;
  readonly #place: number;

  constructor(group: GroupDelivery, place: number) {
    this.#group = group;
    this.#place = place;
  }

  delivered(metadata: RecordMetadata): void {
    this.#group.delivered(this.#place, metadata);
  }

  failed(error: Error): void {
    this.#group.failed(error);
  }
}
