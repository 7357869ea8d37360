import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { bytes, listOf, oneOf, optional, text, whole } from "../input/checks.ts";
import { answer, declare, field, flag, literal } from "./declaration.ts";

export interface PlannedMove extends TopicPartition {
  readonly before: readonly number[];
  readonly after: readonly number[];
  readonly error?: string;
  /** The code of the error. */
  readonly code?: string;
}

/** `add` gives brokers their share of the replicas, `remove` takes all replicas from them, and `move` puts topics on them. */
export const moveReplicas = declare({
  route: "POST /api/moves",
  input: {
    kind: field(oneOf("add", "remove", "move")),
    brokers: field(listOf(whole(0))),
    topics: field(optional(listOf(text))),
    bytesPerSecond: flag(optional(bytes), {
      name: "throttle",
      takes: "bytes",
      about: "maximum bytes to copy per second, such as 10MiB",
    }),
  },
  command: ({ kind, brokers, topics = [] }) =>
    kind === "move"
      ? [`topic move --to=${brokers.join()}`, ...topics]
      : [`broker ${kind}`, ...brokers.map(String)],
  answer: answer<{ readonly rows: readonly PlannedMove[] }>(),
  program(_, plan) {
    const rows = plan?.rows.map(
      ({ topic, partition, after }) => `  ${literal({ topic, partition, replicas: after })},\n`,
    );
    return rows && `await kafka.admin.alterPartitionReassignments([\n${rows.join("")}]);`;
  },
});
