/**
 * The assignor `sticky`: members keep their tasks as far as the load stays even, and a task moves first to where a copy of
 * its state is. Tasks with state are spread by themselves, because they cost the most.
 */

import { largest } from "../../../../common/core/lists.ts";
import type { SubtopologyTasks } from "./configure-topology.ts";
import { LeastLoaded } from "./least-loaded.ts";
import type { TargetTasks } from "./streams-group-records.ts";
import { tasksOf, type Task } from "./tasks.ts";

export interface StreamsMemberToAssign {
  readonly memberId: string;
  /** Members of a process share its state directory. */
  readonly processId: string;
  readonly clientTags: readonly { readonly key: string; readonly value: string }[];
  /** Its last target. */
  readonly assigned: TargetTasks;
  /** The state that it reports, also of tasks that it had before a restart. */
  readonly offsets: readonly (Task & { readonly offset: number })[];
}

export interface StreamsAssignmentSettings {
  readonly standbyReplicas: number;
  /** Copies of a task are on processes with different values of these tags. */
  readonly rackAwareTags: readonly string[];
}

/** Tasks between two pauses of the computation. */
const TASKS_PER_SLICE = 500;

interface Member {
  readonly process: Process;
  /** Numbers of tasks. */
  readonly active: number[];
  readonly standby: number[];
}

interface Process {
  readonly members: Member[];
  readonly tags: ReadonlyMap<string, string>;
  /** The tasks that a member of it has in any role. */
  readonly tasks: Set<number>;
}

/** A member with a copy of the state of a task. */
interface Copy {
  readonly member: Member;
  /** Copies that are assigned count more than those that are only found on disk. */
  readonly isAssigned: boolean;
  readonly offset: number;
}

/** Lets members have tasks until these are even. As many members as there are tasks left over may have one more. */
class Quota {
  readonly #each: number;
  #extra: number;

  constructor(taskCount: number, memberCount: number) {
    this.#each = Math.floor(taskCount / memberCount);
    this.#extra = taskCount % memberCount;
  }

  allows(count: number): boolean {
    return count < this.#each || (count === this.#each && this.#extra > 0);
  }

  /** A member that had `count` tasks gets one more. */
  use(count: number): void {
    if (count === this.#each) this.#extra--;
  }
}

type Slices<T = void> = Generator<undefined, T, undefined>;

/** Computes the tasks of each member, in their order. Yields so that other work can run in between. */
export function* assignSticky(
  members: readonly StreamsMemberToAssign[],
  subtopologies: readonly SubtopologyTasks[],
  settings: StreamsAssignmentSettings,
): Slices<readonly TargetTasks[]> {
  const assignment = new StickyAssignment(subtopologies, settings);
  yield* assignment.add(members);
  const stateful = assignment.tasksOf(({ isStateful }) => isStateful);
  const stateless = assignment.tasksOf(({ isStateful }) => !isStateful);
  const activeCount = stateful.length + stateless.length;
  yield* assignment.assignActive(stateful, stateful.length);
  yield* assignment.assignActive(stateless, activeCount);
  for (let replica = 0; replica < settings.standbyReplicas; replica++) {
    yield* assignment.assignStandby(stateful, activeCount);
  }
  return yield* assignment.result();
}

/** Tasks are numbered: those of a subtopology follow each other. */
class StickyAssignment {
  readonly #subtopologies: readonly (SubtopologyTasks & { readonly first: number })[];
  readonly #firstTask: ReadonlyMap<string, number>;
  readonly #settings: StreamsAssignmentSettings;
  readonly #members: Member[] = [];
  readonly #processes = new Map<string, Process>();
  readonly #formerOwner = new Map<number, Member>();
  readonly #copies = new Map<number, Copy[]>();

  constructor(subtopologies: readonly SubtopologyTasks[], settings: StreamsAssignmentSettings) {
    let first = 0;
    this.#subtopologies = subtopologies.map((part) => {
      const numbered = { ...part, first };
      first += part.taskCount;
      return numbered;
    });
    this.#firstTask = new Map(this.#subtopologies.map((part) => [part.subtopologyId, part.first]));
    this.#settings = settings;
  }

  /** Tasks in the order of their partitions, so that those that read the same ones come to the same members. */
  tasksOf(matches: (part: SubtopologyTasks) => boolean): number[] {
    const parts = this.#subtopologies.filter(matches);
    const tasks: number[] = [];
    const last = largest(
      parts.map(({ taskCount }) => taskCount),
      0,
    );
    for (let partition = 0; partition < last; partition++) {
      for (const { first, taskCount } of parts) {
        if (partition < taskCount) tasks.push(first + partition);
      }
    }
    return tasks;
  }

  *add(members: readonly StreamsMemberToAssign[]): Slices {
    let count = 0;
    for (const { processId, clientTags, assigned, offsets } of members) {
      let process = this.#processes.get(processId);
      if (process === undefined) {
        const tags = new Map(clientTags.map(({ key, value }) => [key, value]));
        process = { members: [], tags, tasks: new Set() };
        this.#processes.set(processId, process);
      }
      const member: Member = { process, active: [], standby: [] };
      process.members.push(member);
      this.#members.push(member);
      const found = new Map(offsets.map((task) => [this.#numberOf(task), task.offset]));
      for (const task of tasksOf(assigned.activeTasks)) {
        this.#formerOwner.set(this.#numberOf(task), member);
        count++;
      }
      for (const task of tasksOf([...assigned.standbyTasks, ...assigned.warmupTasks])) {
        const number = this.#numberOf(task);
        this.#addCopy(number, { member, isAssigned: true, offset: found.get(number) ?? 0 });
        found.delete(number);
        count++;
      }
      for (const [number, offset] of found) {
        this.#addCopy(number, { member, isAssigned: false, offset });
      }
      count += found.size + 1;
      if (count < TASKS_PER_SLICE) continue;
      count = 0;
      yield;
    }
  }

  /** Gives tasks to their former owners, else to members with a copy of their state, else to the least loaded. */
  *assignActive(tasks: readonly number[], quotaTasks: number): Slices {
    const quota = new Quota(quotaTasks, this.#members.length);
    for (const { active } of this.#members) {
      for (let count = 0; count < active.length; count++) quota.use(count);
    }
    const give = (member: Member, task: number): void => {
      quota.use(member.active.length);
      member.active.push(task);
      member.process.tasks.add(task);
    };
    const moved: number[] = [];
    for (const [i, task] of tasks.entries()) {
      if (i % TASKS_PER_SLICE === 0) yield;
      const owner = this.#formerOwner.get(task);
      if (owner !== undefined && quota.allows(owner.active.length)) give(owner, task);
      else moved.push(task);
    }
    const left: number[] = [];
    for (const [i, task] of moved.entries()) {
      if (i % TASKS_PER_SLICE === 0) yield;
      const copy = this.#copiesOf(task).find(({ member }) => quota.allows(member.active.length));
      if (copy === undefined) left.push(task);
      else give(copy.member, task);
    }
    const loads = new LeastLoaded(this.#processes.values(), loadOf);
    for (const [i, task] of left.entries()) {
      if (i % TASKS_PER_SLICE === 0) yield;
      loads.take(always, (process) => give(leastLoaded(process), task));
    }
  }

  /** Gives a copy of each task to a process that does not have it. With too few processes there are fewer copies. */
  *assignStandby(tasks: readonly number[], activeCount: number): Slices {
    const { standbyReplicas, rackAwareTags } = this.#settings;
    const total = activeCount + tasks.length * standbyReplicas;
    const countMax = Math.ceil(total / this.#members.length);
    const give = (member: Member, task: number): void => {
      member.standby.push(task);
      member.process.tasks.add(task);
    };
    const left: number[] = [];
    for (const [i, task] of tasks.entries()) {
      if (i % TASKS_PER_SLICE === 0) yield;
      const isFree = (member: Member | undefined): member is Member =>
        member !== undefined && !member.process.tasks.has(task) && countOf(member) < countMax;
      const owner = this.#formerOwner.get(task);
      const known = isFree(owner)
        ? owner
        : this.#copiesOf(task).find(({ member }) => isFree(member))?.member;
      if (known === undefined || rackAwareTags.length > 0) left.push(task);
      else give(known, task);
    }
    const loads = new LeastLoaded(this.#processes.values(), loadOf);
    for (const [i, task] of left.entries()) {
      if (i % TASKS_PER_SLICE === 0 || rackAwareTags.length > 0) yield;
      const isFarthest = rackAwareTags.length === 0 ? always : this.#farthest(task);
      loads.take(
        (process) => !process.tasks.has(task) && isFarthest(process),
        (process) => give(leastLoaded(process), task),
      );
    }
  }

  *result(): Slices<readonly TargetTasks[]> {
    const targets: TargetTasks[] = [];
    let count = 0;
    for (const { active, standby } of this.#members) {
      targets.push({
        activeTasks: this.#taskIds(active),
        standbyTasks: this.#taskIds(standby),
        warmupTasks: [],
      });
      count += active.length + standby.length;
      if (count < TASKS_PER_SLICE) continue;
      count = 0;
      yield;
    }
    return targets;
  }

  /** Accepts the processes that share the fewest tags with those that have the task. */
  #farthest(task: number): (process: Process) => boolean {
    const { rackAwareTags } = this.#settings;
    const used = new Set<string>();
    for (const { tasks, tags } of this.#processes.values()) {
      if (tasks.has(task)) for (const tag of rackAwareTags) used.add(`${tag}=${tags.get(tag)}`);
    }
    const sharedTags = ({ tags }: Process): number =>
      rackAwareTags.filter((tag) => used.has(`${tag}=${tags.get(tag)}`)).length;
    let fewest = Infinity;
    for (const process of this.#processes.values()) {
      if (!process.tasks.has(task)) fewest = Math.min(fewest, sharedTags(process));
    }
    return (process) => sharedTags(process) === fewest;
  }

  /** The number of a task; below zero if the topology does not have it any more. */
  #numberOf({ subtopologyId, partition }: Task): number {
    const first = this.#firstTask.get(subtopologyId);
    return first === undefined ? -1 : first + partition;
  }

  #taskIds(tasks: readonly number[]): TargetTasks["activeTasks"] {
    const sorted = [...tasks].sort((a, b) => a - b);
    return this.#subtopologies.flatMap(({ subtopologyId, first, taskCount }) => {
      const own = sorted.filter((task) => task >= first && task < first + taskCount);
      return own.length === 0
        ? []
        : [{ subtopologyId, partitions: own.map((task) => task - first) }];
    });
  }

  #addCopy(task: number, copy: Copy): void {
    this.#copies.getOrInsert(task, []).push(copy);
  }

  /** The members with a copy of the state, the best first. */
  #copiesOf(task: number): readonly Copy[] {
    const copies = this.#copies.get(task);
    if (copies === undefined) return [];
    return copies.sort(
      (a, b) => Number(b.isAssigned) - Number(a.isAssigned) || b.offset - a.offset,
    );
  }
}

const always = (): boolean => true;

function countOf({ active, standby }: Member): number {
  return active.length + standby.length;
}

function loadOf({ members }: Process): number {
  let count = 0;
  for (const member of members) count += countOf(member);
  return count / members.length;
}

function leastLoaded({ members }: Process): Member {
  return members.reduce((least, member) => (countOf(member) < countOf(least) ? member : least));
}
