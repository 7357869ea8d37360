import type { ConsumerCore } from "../../../client/consumer/core/consumer-core.ts";
import type { RecordRetries } from "../../../client/retries/record-retries.ts";
import type { Membership } from "../../../client/group/membership.ts";
import type { ClientOwner } from "../../connection/client-owner.ts";
import type { Logger } from "../../logger.ts";
import type { PartitionChoice, RunSettings } from "../arguments.ts";
import type { Pauses } from "./pauses.ts";

/** What the program controls during one run, also before the consumer has connected. */
export interface RunControls {
  /** False from the call of `stop` on. */
  readonly isRunning: boolean;
  readonly pauses: Pauses;
  /** The offsets of seeks that wait for their partition or for the end of its handler, by `topic-partition`. */
  readonly seeks: Map<string, number>;
  pause(choices: readonly PartitionChoice[]): void;
  resume(choices: readonly PartitionChoice[]): void;
}

/** What the parts of a connected, running consumer share. */
export interface RunContext {
  readonly owner: ClientOwner;
  readonly logger: Logger;
  readonly settings: RunSettings;
  readonly controls: RunControls;
  readonly core: ConsumerCore;
  readonly member: Membership;
  /** The topics that the program has subscribed to, each with `fromBeginning`. */
  readonly topics: ReadonlyMap<string, boolean>;
  /** Set with the option `failures`. */
  readonly retries: RecordRetries | undefined;
}
