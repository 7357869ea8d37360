/** What programs of `moldau/streams` report. This file has only types, because the console's page imports it too. */

/** Counts are since the start of each instance. A figure that is unknown is missing. */
export interface StreamFigures {
  /** Records that were taken in. */
  readonly records?: number | undefined;
  /** The same per second, between the last two reports. */
  readonly rate?: number | undefined;
  /** Records that wait to be read. */
  readonly lag?: number | undefined;
  /** Records that came after their window had closed. */
  readonly late?: number | undefined;
  /** Records without the key or value that a step needs. */
  readonly skipped?: number | undefined;
  /** Records for which a codec or a callback threw. */
  readonly failed?: number | undefined;
  /** The size of the state, without standbys. */
  readonly stateBytes?: number | undefined;
}

/** A step of a topology. */
export interface StreamStep {
  readonly id: string;
  /** Such as `source`, `filter`, `aggregate` or `sink`. */
  readonly kind: string;
  readonly name?: string | undefined;
  /** Such as the window. */
  readonly detail?: string | undefined;
  /** The ids of the steps that feed it. */
  readonly inputs: readonly string[];
  /** The topic that it reads or writes. */
  readonly topic?: string | undefined;
  /** Only a step that reads a topic has lag. */
  readonly reads: boolean;
  readonly hasState: boolean;
  /** Every instance has all of it, so its figures are not added up. */
  readonly isGlobal: boolean;
  readonly figures: StreamFigures;
}

/** One stage of a topology on one partition number. */
export interface StreamTask {
  readonly stage: string;
  readonly partition: number;
  /** `active`, `restoring` or `standby`. */
  readonly role: string;
  /** Records of the changelogs that it has yet to read. */
  readonly restoreLag?: number | undefined;
  /** The stream time in milliseconds. It is missing if no step uses time, or no record has set it. */
  readonly streamTime?: number | undefined;
  /** The partition for which the stream time waits. */
  readonly heldBackBy?: { readonly topic: string; readonly partition: number } | undefined;
}

/** The error that has stopped an instance. */
export interface StreamFailure {
  readonly atMs: number;
  readonly message: string;
  readonly code?: string | undefined;
  readonly remedy?: string | undefined;
  /** The step that has failed, if the error is a `StepError`. */
  readonly step?: string | undefined;
  /** The record at which the step has failed, such as `orders-0@17`. */
  readonly recordId?: string | undefined;
}

/** The status of one instance. */
export interface InstanceStatus {
  readonly instance: string;
  readonly memberId: string;
  readonly atMs: number;
  /** Such as `running`, `rebalancing` or `restoring`. */
  readonly phase: string;
  readonly endpoint?: string | undefined;
  readonly tasks: readonly StreamTask[];
  /** The number of tasks in the whole program. */
  readonly programTasks: number;
  /** Present once an error has stopped the instance. */
  readonly failure?: StreamFailure | undefined;
  readonly steps: readonly StreamStep[];
  readonly figures: StreamFigures;
}

/** A member of a program's group. Without a recent status its phase is `unknown`. */
export interface StreamInstance extends Pick<
  InstanceStatus,
  "memberId" | "phase" | "endpoint" | "figures"
> {
  readonly clientId: string;
  readonly host: string;
  readonly tasks?: readonly StreamTask[] | undefined;
}

/** A program with the figures of all its instances together. */
export interface StreamProgram {
  readonly name: string;
  /** `resetting`: a reset has begun and not ended. `unknown`: an instance does not report. */
  readonly state: "running" | "rebalancing" | "restoring" | "stopped" | "resetting" | "unknown";
  /** Present if the program is stopped because its last instance has failed. */
  readonly failure?: StreamFailure | undefined;
  readonly instances: readonly StreamInstance[];
  /** The topology of the newest status; empty if there is none. */
  readonly steps: readonly StreamStep[];
  readonly figures: StreamFigures;
}
