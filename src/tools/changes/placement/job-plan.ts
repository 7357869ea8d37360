import { isBroker } from "./loop/decide-job.ts";
import { nameOfPartition } from "../../../common/core/topic-partition.ts";
import type { JobResult, JobRunner, PlannedJob } from "./loop/job-runner.ts";
import { stepsOf, type Job, type Step } from "./loop/job.ts";
import type { Observation } from "./loop/observation.ts";
import { difference, type Change } from "../plan.ts";
import { voterChangeOf } from "../cluster/voter-change.ts";
import { singleChange, type SingleChange } from "../single-change.ts";

export interface JobChange extends SingleChange<JobResult> {
  readonly planned: PlannedJob;
}

/** A job is one change, because its runner plans the remaining steps again after each observation. */
export async function planJob(job: Job, runner: JobRunner): Promise<JobChange> {
  const planned = await runner.plan();
  const { plan, observed } = planned;
  const steps = stepsOf(plan);
  const losesVoter =
    job.kind === "nodes" &&
    job.leaving !== job.joining?.id &&
    steps.some(({ kind }) => kind === "remove-voter");
  const note = [...new Set(steps.flatMap(notesOf))].join(" ") || undefined;
  const change = { kind: "job", name: job.kind, action: "alter", differences: [] } as const;
  return {
    ...singleChange({ ...change, loss: plan.warnings, note }, () => runner.run(planned)),
    warnings: [...plan.notes, ...unknownNodeNotes(job, observed)],
    ...(losesVoter && { question: `Remove node ${job.leaving}, which is a voter of the quorum?` }),
    planned,
  };
}

export function changeOf(step: Step): Change {
  const altered =
    "topic" in step
      ? ({ kind: "partition", name: nameOfPartition(step), action: "alter" } as const)
      : ({ kind: "broker", name: String(step.id), action: "alter" } as const);
  switch (step.kind) {
    case "move": {
      const differences = [difference("replicas", step.before.join(), step.replicas.join())];
      return { ...altered, differences, details: { copyBytes: step.copyBytes } };
    }
    case "log-dir": {
      const differences = [difference(`directory on broker ${step.brokerId}`, step.from, step.to)];
      return { ...altered, differences, details: { copyBytes: step.copyBytes } };
    }
    case "elect":
      return { ...altered, differences: [difference("leader", step.before, step.leader)] };
    case "cordon":
    case "uncordon":
      return {
        ...altered,
        differences: [difference("cordoned", step.kind !== "cordon", step.kind === "cordon")],
      };
    case "unregister":
      return { ...altered, action: "remove", differences: [] };
    case "add-voter":
      return voterChangeOf("add", step.voter);
    case "remove-voter":
      return voterChangeOf("remove", step.voter);
  }
}

function notesOf(step: Step): string[] {
  if (step.kind === "cordon")
    return [
      `The plan cordons broker ${step.id}, so that it gets no new replicas. To undo that, run: moldau node add ${step.id}`,
    ];
  if (step.kind === "remove-voter")
    return [
      "The plan removes a voter. Check that controller.quorum.bootstrap.servers names the remaining controllers on every node.",
    ];
  if (step.kind === "uncordon") return [`The plan lifts the cordon of broker ${step.id}.`];
  return step.kind === "unregister"
    ? [`The plan unregisters broker ${step.id} once it is empty.`]
    : [];
}

/** A mistyped id or the wrong cluster looks like a removal that is complete, so neither may permit erasing a disk. */
function unknownNodeNotes(job: Job, observed: Observation): string[] {
  const voters = observed.quorum?.voters.map(({ replicaId }) => replicaId) ?? [];
  const ids = [...new Set([...observed.brokers.map(({ id }) => id), ...voters])].sort(
    (a, b) => a - b,
  );
  return leavingNodes(job)
    .filter((id) => !isKnown(observed, id))
    .map(
      (id) =>
        `This cluster has no node ${id}; its nodes are ${ids.join(", ")}. If you have removed node ${id} from it before, that removal is complete. Otherwise check the id and the address, and erase nothing.`,
    );
}

export function isKnown(observed: Observation, id: number): boolean {
  const { voters = [], observers = [] } = observed.quorum ?? {};
  return (
    isBroker(observed, id) || [...voters, ...observers].some(({ replicaId }) => replicaId === id)
  );
}

export function leavingNodes(job: Job): readonly number[] {
  if (job.kind === "remove") return job.brokers;
  return job.kind === "nodes" && job.leaving !== undefined && job.leaving !== job.joining?.id
    ? [job.leaving]
    : [];
}
