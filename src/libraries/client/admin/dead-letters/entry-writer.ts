import { needsSmallerForm } from "../../../../common/records/dead-letter-forms.ts";
import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import { isKafkaError, kafkaError } from "../../errors/errors.ts";
import type { EntryToWrite } from "../../failures/letter-headers.ts";
import { WRITE_LARGE_RECORDS } from "../../options/topic-limits.ts";
import { TransactionalProducer } from "../../producer/transactional-producer.ts";

/** The transaction of a killed process blocks the readers of the dead letter topic for this long. */
const TRANSACTION_TIMEOUT_MS = 15_000;

export function transactionalIdOf(group: string): string {
  return `moldau-dead-letters-${group}`;
}

/** Writes the requests and markers of one group. All writers of a group have one transactional id, so only the newest can write. */
export class EntryWriter {
  readonly #group: string;
  readonly #producer: TransactionalProducer;

  constructor(cluster: Cluster, group: string) {
    this.#group = group;
    this.#producer = new TransactionalProducer(cluster, transactionalIdOf(group), {
      ...WRITE_LARGE_RECORDS,
      // A letter may fit into its topic only because it is compressed.
      compression: "gzip",
      createTopics: false,
      transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
    });
  }

  /** Fences earlier writers. When it resolves, their last transaction is committed or aborted. */
  async fenceOthers(call: CallOptions): Promise<void> {
    await (await this.#producer.begin(call)).commit(call);
  }

  /** Writes entries in one transaction, and leaves out those that the topic refuses as too large. Returns how many it wrote. */
  async write(topic: string, entries: readonly EntryToWrite[]): Promise<number> {
    if (entries.length === 0) return 0;
    try {
      // After any other failure the caller must read the topic again, so the transaction gets one attempt.
      await this.#producer.transaction((one) => one.sendAll(topic, entries), { attemptsMax: 1 });
      return entries.length;
    } catch (thrown) {
      if (!isKafkaError(thrown) || !needsSmallerForm(thrown.code)) throw this.#explain(thrown);
    }
    if (entries.length === 1) return 0;
    const half = Math.ceil(entries.length / 2);
    const written = await this.write(topic, entries.slice(0, half));
    return written + (await this.write(topic, entries.slice(half)));
  }

  close(): Promise<void> {
    return this.#producer.close();
  }

  #explain(thrown: unknown): unknown {
    if (!isKafkaError(thrown) || thrown.code !== "PRODUCER_FENCED") return thrown;
    const group = this.#group;
    return kafkaError(`another rerun or discard for group ${group} has taken over`, {
      code: "PRODUCER_FENCED",
      cause: thrown,
      context: { group },
      remedy: "Wait until it has finished, and repeat this one. No letter is queued twice.",
    });
  }
}
