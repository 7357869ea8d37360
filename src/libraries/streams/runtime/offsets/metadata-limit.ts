/** Fits the metadata of offsets to a broker whose `offset.metadata.max.bytes` is below the default. */
import { KafkaError, kafkaError } from "../../../client/errors/errors.ts";
import type { Plan } from "../../topology/plan.ts";
import type { RuntimeContext } from "../context.ts";
import { encodeMetadata, type OffsetMetadata, type SentTime } from "./offset-metadata.ts";

/** Each refusal adds the next of these. None removes a field that exactly-once processing or a restore needs. */
const REDUCTIONS: readonly ((metadata: OffsetMetadata, plan: Plan) => OffsetMetadata)[] = [
  (metadata) => ({ ...metadata, batches: undefined }),
  (metadata, { watched = [] }) => ({
    ...metadata,
    clock: undefined,
    drops: undefined,
    tables: undefined,
    // If murmur2 has placed all keys and no plan relies on CRC-32, murmur2 alone says where the rows are.
    crc32:
      metadata.misplaced || watched.some(({ hash }) => hash === "crc32")
        ? metadata.crc32
        : undefined,
    sent: Object.fromEntries(
      Object.entries(metadata.sent).map(([topic, sent]) => [topic, withoutLag(sent)]),
    ),
  }),
  (metadata) => ({ ...metadata, changed: undefined }),
];

function withoutLag([limit, reached, epochs, drained = null, newest = -1]: SentTime): SentTime {
  return [limit, reached, epochs, drained, newest];
}

export function isMetadataRefusal(thrown: unknown): thrown is KafkaError {
  return thrown instanceof KafkaError && thrown.code === "OFFSET_METADATA_TOO_LARGE";
}

/** Learns the limit from refusals, because reading the setting would need a permission on the cluster. */
export class MetadataLimit {
  readonly #context: Pick<RuntimeContext, "cluster" | "plan">;
  #refusals = 0;
  /** The length of the longest metadata since the last refusal. */
  #longest = 0;

  constructor(context: Pick<RuntimeContext, "cluster" | "plan">) {
    this.#context = context;
  }

  encode(metadata: OffsetMetadata): string {
    const reductions = REDUCTIONS.slice(0, this.#refusals);
    const text = encodeMetadata(
      reductions.reduce((rest, reduce) => reduce(rest, this.#context.plan), metadata),
    );
    this.#longest = Math.max(this.#longest, text.length);
    return text;
  }

  /** Makes the next metadata smaller. Throws if nothing more can be left out. */
  noteRefusal(cause: KafkaError): void {
    const { cluster, plan } = this.#context;
    const remedy = "Set offset.metadata.max.bytes to 4096 or more on the brokers.";
    if (this.#refusals === REDUCTIONS.length) {
      throw kafkaError(
        `"${plan.name}" needs ${this.#longest} bytes of metadata with an offset, which is more than the brokers accept`,
        { code: "OFFSET_METADATA_TOO_LARGE", remedy, cause },
      );
    }
    if (this.#refusals++ === 0) {
      cluster.logger.warn("the program commits less metadata, because the brokers limit its size", {
        program: plan.name,
        reason:
          "it may not notice if an unclean election removes records from its repartition topics",
        remedy,
      });
    }
    this.#longest = 0;
  }
}
