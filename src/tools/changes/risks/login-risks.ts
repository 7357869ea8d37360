import { ownLoginOf, type Cluster } from "../../../libraries/client/cluster/cluster.ts";
import {
  describeUserScramCredentials,
  type ScramAlteration,
} from "../../../libraries/client/calls/scram-users.ts";
import { sentenceAbout } from "./name-list.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "./optional-reads.ts";

/** The warnings for passwords that are replaced, deleted or left valid. A password that cannot be looked up counts as present. */
export async function assessLogins(
  cluster: Cluster,
  alterations: readonly ScramAlteration[],
): Promise<string[]> {
  if (alterations.length === 0) return [];
  const users = [...new Set(alterations.map(({ user }) => user))];
  const outcomes = await orUnknown(describeUserScramCredentials(cluster, users, BRIEFLY));
  const present = new Map(outcomes?.map((outcome) => [outcome.name, outcome]));
  const lost = alterations.filter(({ user, mechanism }) => {
    const { value, error } = present.get(user) ?? {};
    return (
      value?.some((one) => one.mechanism === mechanism) ?? error?.code !== "RESOURCE_NOT_FOUND"
    );
  });
  const own = ownLoginOf(cluster);
  const altered = new Set(alterations.map(nameOf));
  const kept = users
    .flatMap((user) =>
      (present.get(user)?.value ?? []).map(({ mechanism }) => nameOf({ user, mechanism })),
    )
    .filter((name) => !altered.has(name));
  return [
    ...sentenceAbout(
      lost.filter(({ password }) => password === null).map(nameOf),
      (list) => `Clients and nodes can no longer log in as ${list}.`,
    ),
    ...sentenceAbout(
      lost.filter(({ password }) => password !== null).map(nameOf),
      (list) => `Clients and nodes can no longer log in with an earlier password of ${list}.`,
    ),
    ...sentenceAbout(
      lost
        .filter(({ user, mechanism }) => user === own?.user && mechanism === own.mechanism)
        .map(nameOf),
      (name) => `You are logged in as ${name}, so this concerns your own login.`,
    ),
    ...sentenceAbout(
      kept,
      (list) => `Each mechanism has its own password, so that of ${list} stays valid.`,
    ),
  ];
}

function nameOf({ user, mechanism }: Record<"user" | "mechanism", string>): string {
  return `${user} (${mechanism})`;
}
