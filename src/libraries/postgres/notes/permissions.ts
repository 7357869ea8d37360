/** The permissions of an outbox's relay and of a capture. Both have a `NotedProducer`. */
import { named, type Permission } from "../../client/errors/permissions.ts";

function notePermissions(name: string): Permission[] {
  return [
    ["read", named("group", name)],
    ["write", named("txn", name)],
  ];
}

/** `undeclared` has topics of events that are not in the option `topics`. The relay does not create these. */
export function relayPermissions(
  { name, topics = [] }: { name: string; topics?: readonly { name: string }[] | undefined },
  undeclared: readonly string[] = [],
): Permission[] {
  const declared = topics.map((topic) => topic.name);
  return [
    ["write,create,describe-configs", named("topic", ...declared)],
    ["write", named("topic", ...undeclared.filter((topic) => !declared.includes(topic)))],
    ["read,create", named("topic", name)],
    ...notePermissions(name),
  ];
}

export function capturePermissions(group: string, topics: readonly string[]): Permission[] {
  return [
    ["read,write,create,describe-configs", named("topic", ...topics)],
    ["read,create", named("topic", group)],
    ...notePermissions(group),
  ];
}
