import type { Cluster } from "../../client/cluster/cluster.ts";
import type { Gauge } from "../../client/diagnostics/gauges.ts";
import { messageWithCausesOf } from "../../client/diagnostics/cause.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { FailureLog, kafkaRemedyOf } from "../notes/failure-log.ts";
import {
  isHealthy,
  type CaptureReport,
  type CaptureState,
  type CopyProgress,
} from "./capture-report.ts";

/** The state of one instance of a capture. */
export interface CaptureStatus {
  readonly state: CaptureState;
  /** Whether the instance has no error, and has made progress within the last minute. For a standby, it is progress to reach the database. */
  readonly isHealthy: boolean;
  /** The bytes of log that the slot keeps on the server, as of the last ten seconds. */
  readonly retainedBytes: number | undefined;
  /** Set while the state is `copying`. */
  readonly copy: CopyProgress | undefined;
  /** What keeps the capture from its work, with the remedy; `undefined` once it works again. */
  readonly error: string | undefined;
}

/** Keeps the status across attempts, and logs its errors. */
export class Progress {
  retainedBytes: number | undefined;
  readonly #clock: Clock;
  readonly #log: FailureLog;
  #state: CaptureState = "waiting";
  #copy: CopyProgress | undefined;
  #failure: string | undefined;
  #delay: string | undefined;
  #progressMs = 0;

  constructor(cluster: Cluster, name: string) {
    this.#clock = cluster.platform.clock;
    this.#log = new FailureLog(cluster, { capture: name });
  }

  get hasFailed(): boolean {
    return this.#failure !== undefined;
  }

  enter(state: CaptureState, copy?: CopyProgress): void {
    this.#state = state;
    this.#copy = copy;
  }

  advanced(): void {
    this.#progressMs = this.#clock.nowMs();
  }

  /** A commit is no proof of this, because each recovery commits before it meets the same error again. */
  recovered(): void {
    this.#failure = undefined;
  }

  failed(error: unknown, isFinal: boolean): void {
    const reason = messageWithCausesOf(error);
    const remedy =
      kafkaRemedyOf(error) ?? (error instanceof MoldauError ? error.remedy : undefined);
    this.#failure = remedy === undefined ? reason : `${reason}\n${remedy}`;
    if (isFinal) return;
    const kind = String(Object(error).code);
    this.#log.warn("the capture has failed, and starts again", { reason, remedy }, kind);
  }

  /** Says what the capture waits for, or with `undefined` that the wait has ended. */
  delayed(reason: string | undefined): void {
    this.#delay = reason;
    if (reason !== undefined) this.#log.warn("the capture is delayed", { reason });
  }

  report(): CaptureReport {
    return {
      timeMs: this.#clock.nowMs(),
      progressMs: this.#progressMs,
      state: this.#state,
      retainedBytes: this.retainedBytes,
      copy: this.#copy,
      // A standby keeps its failure for the takeover. Otherwise instances that fail in turn would each look healthy.
      error: this.#state === "standby" ? undefined : (this.#delay ?? this.#failure),
    };
  }

  status(): CaptureStatus {
    const report = this.report();
    const { state, retainedBytes, copy, error } = report;
    return { state, isHealthy: isHealthy(report, report.timeMs), retainedBytes, copy, error };
  }
}

const STATES: readonly CaptureState[] = ["waiting", "standby", "copying", "streaming"];

export const captureGauges: readonly Gauge<CaptureStatus>[] = [
  {
    name: "moldau.capture.healthy",
    description: "1 if the capture has no error and makes progress, and otherwise 0",
    valueOf: (status) => Number(status.isHealthy),
  },
  {
    name: "moldau.capture.state",
    description: "0 for waiting, 1 for standby, 2 for copying and 3 for streaming",
    valueOf: ({ state }) => Math.max(0, STATES.indexOf(state)),
  },
  {
    name: "moldau.capture.retained",
    description: "The log that the slot keeps on the server, or -1 if that is unknown",
    unit: "By",
    valueOf: ({ retainedBytes }) => retainedBytes ?? -1,
  },
  {
    name: "moldau.capture.copied",
    description: "The rows that the running copy has passed",
    unit: "{row}",
    valueOf: ({ copy }) => copy?.rows ?? 0,
  },
  {
    name: "moldau.capture.copy.size",
    description: "The estimated size of the table that is being copied",
    unit: "{row}",
    valueOf: ({ copy }) => copy?.estimatedRows ?? 0,
  },
];
