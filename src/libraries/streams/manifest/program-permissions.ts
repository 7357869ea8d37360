import { named, prefixed, type Permission } from "../../client/errors/permissions.ts";
import type { Plan } from "../topology/plan.ts";

/** The parts of a program that decide its permissions. */
export interface ProgramNames {
  /** A program with only global tables has no group and no topics of its own. */
  readonly name: string | undefined;
  readonly sources: readonly string[];
  readonly sinks: readonly string[];
  readonly deadLetters: readonly string[];
}

/** Each version has other internal topics, and each instance another transactional id, so both need a prefix. */
export function programPermissions({
  name,
  sources,
  sinks,
  deadLetters,
}: ProgramNames): Permission[] {
  if (name === undefined) return [["read,describe-configs", named("topic", ...sources)]];
  const prefix = `${name}-`;
  const others = (topics: readonly string[]): string[] =>
    named("topic", ...topics.filter((topic) => !topic.startsWith(prefix)));
  return [
    ["read,describe-configs", others(sources)],
    ["write,describe-configs", others(sinks)],
    ["write,create,describe-configs", others(deadLetters)],
    ["read", named("group", name)],
    ["read,write,create,delete,alter,alter-configs", prefixed("topic", prefix)],
    ["write", prefixed("txn", prefix)],
  ];
}

export function permissionsOf(plan: Plan): Permission[] {
  return programPermissions({
    name: plan.stages.length === 0 ? undefined : plan.name,
    sources: [...plan.stages, ...plan.globals].flatMap(({ inputs }) =>
      inputs.flatMap(({ kind, topic }) => (kind === "source" ? topic : [])),
    ),
    sinks: plan.sinks.map(({ name }) => name),
    deadLetters: plan.deadLetterTopics,
  });
}
