import type { MoldauError } from "../../../../common/core/errors.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { hasRemovalCordon } from "./cordon.ts";
import { incomplete, type NodeStep, type PartitionStep, type Step } from "./job.ts";
import { brokerOf, isMoving, targetOf, type Observation } from "./observation.ts";
import { voterOf } from "./voter-steps.ts";

/** A step is `dropped` if its topic was deleted, or if the next plan decides about it again. */
export type StepState = "running" | "done" | "dropped" | MoldauError;

export interface StepResult {
  readonly step: Step;
  readonly state: StepState;
}

interface Entry {
  readonly step: Step;
  readonly topicId: string | null | undefined;
  state: StepState;
}

/** The steps that a job has requested or taken over, and what has become of them. */
export class StepLedger {
  readonly #entries: Entry[] = [];

  add(observed: Observation, step: Step, state: StepState = "running"): void {
    const topicId = "topic" in step ? observed.topicIds.get(step.topic) : undefined;
    this.#entries.push({ step, topicId, state });
  }

  /** The observation must be later than the requests of all steps. */
  update(observed: Observation): void {
    for (const entry of this.#entries) {
      const { step, topicId, state } = entry;
      if (state !== "running") continue;
      if (!("topic" in step)) entry.state = isNodeStepDone(observed, step) ? "done" : "dropped";
      else if (observed.topicIds.get(step.topic) !== topicId) entry.state = "dropped";
      else entry.state = stateOf(observed, step);
    }
  }

  get results(): StepResult[] {
    return this.#entries.filter(({ state }) => state !== "dropped");
  }

  get running(): PartitionStep[] {
    return this.#entries.flatMap(({ step, state }) =>
      state === "running" && "topic" in step ? [step] : [],
    );
  }

  get hasFailures(): boolean {
    return this.#entries.some(({ state }) => typeof state !== "string");
  }
}

function isNodeStepDone(observed: Observation, step: NodeStep): boolean {
  const broker = brokerOf(observed, step.id);
  const directoryId = voterOf(observed.quorum, step.id)?.directoryId;
  switch (step.kind) {
    case "cordon":
      return broker?.isCordoned === true;
    case "uncordon":
      return broker?.isAnswering === true && !hasRemovalCordon(broker);
    case "unregister":
      return broker === undefined;
    case "add-voter":
      return directoryId === step.voter.directoryId;
    case "remove-voter":
      return directoryId !== step.voter.directoryId;
  }
}

function stateOf(observed: Observation, step: PartitionStep): StepState {
  const name = nameOfPartition(step);
  const partition = observed.partitionsByName.get(name);
  if (partition === undefined) return "dropped";
  switch (step.kind) {
    case "elect":
      return partition.leader === step.leader ? "done" : "dropped";
    case "move": {
      const target = targetOf(partition).join();
      if (target === step.replicas.join()) return isMoving(partition) ? "running" : "done";
      return incomplete(
        `the move of ${name} to ${step.replicas.join()} was cancelled or changed; its replicas are ${target}`,
      );
    }
    case "log-dir": {
      const { brokerId, to } = step;
      if (!partition.replicas.includes(brokerId)) return "dropped";
      if (brokerOf(observed, brokerId)?.isAnswering !== true) return "running";
      const log = partition.logs.find(
        (found) => found.brokerId === brokerId && found.logDir === to,
      );
      if (log !== undefined) return log.isFuture ? "running" : "done";
      return incomplete(
        `the move of ${name} to ${to} on broker ${brokerId} was cancelled or has failed`,
      );
    }
  }
}
