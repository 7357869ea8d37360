import {
  describeUserScramCredentials,
  type ScramAlteration,
  type ScramMechanism,
} from "../../../libraries/client/calls/scram-users.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { difference, type Change, type Outcome, type Plan, type PlanOptions } from "../plan.ts";
import { assessLogins } from "../risks/login-risks.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY, liveBrokers } from "../risks/optional-reads.ts";
import { alterCredentials } from "./scram-credentials.ts";
import { NEW_USER_ITERATIONS } from "../../../common/core/scram-iterations.ts";
import { describeConfigs } from "../../../libraries/client/calls/configs.ts";
import { requestOf } from "../declared/declaration.ts";
import { changeUser } from "../declared/security.ts";
import { BadRequest } from "../input/checks.ts";
import { checkedLogin } from "../input/name.ts";

export interface CredentialChange extends Change {
  readonly alteration: ScramAlteration;
}

const SCRAM = ["SCRAM-SHA-256", "SCRAM-SHA-512"];

const USERS_RETURN =
  'No user with a SCRAM password remains. If "moldau secure" has set up this cluster, its next start creates the users of its client files again.';

export interface WantedPasswords {
  readonly user: string;
  readonly set: readonly ScramMechanism[];
  readonly delete: readonly ScramMechanism[];
  readonly password: string;
  readonly iterations?: number | undefined;
}

/** Unlike `kafka-configs`, it refuses a password with which nobody can log in. */
export async function planPasswords(
  cluster: Cluster,
  { user, set, delete: unwanted, password, iterations = NEW_USER_ITERATIONS }: WantedPasswords,
  { validates, timeoutMs }: PlanOptions,
): Promise<Plan<CredentialChange>> {
  if (set.length > 0) checkedLogin(user, "the user");
  if (set.some((mechanism) => unwanted.includes(mechanism)))
    throw new BadRequest("A password cannot be set and deleted at once.");
  // A dry run must fail for a user who has no permissions on the cluster.
  const reading = describeUserScramCredentials(cluster, null, { timeoutMs });
  const users = await (validates === true || unwanted.length > 0 ? reading : orUnknown(reading));
  const had: string[] =
    users?.find(({ name }) => name === user)?.value?.map(({ mechanism }) => mechanism) ?? [];
  const deleted = unwanted.filter((mechanism) => had.includes(mechanism));
  const kept = new Set([...had, ...set]).difference(new Set(deleted));
  const enabled = set.length === 0 ? [] : await enabledMechanisms(cluster);
  // Brokers without any listener for SCRAM may be about to get one.
  if (enabled.length > 0 && !enabled.some((mechanism) => kept.has(mechanism)))
    throw new BadRequest(
      `${user} could not log in, because the brokers accept ${enabled.join()} and not ${set.join()}`,
      `give the user a password for ${enabled.join()}`,
    );
  const plan = await planUserChange(cluster, [
    ...set.map((mechanism) => ({ user, mechanism, password, iterations })),
    ...deleted.map((mechanism) => ({ user, mechanism, password: null })),
  ]);
  const request = requestOf(changeUser, { user, set: [], delete: set });
  const isNew = users !== undefined && had.length === 0;
  // An earlier password cannot be brought back.
  return {
    ...plan,
    undo: (made) =>
      isNew && made.length > 0 ? { about: `Delete the user ${user}.`, request } : undefined,
  };
}

/** The SCRAM mechanisms of all listeners. There are none if the brokers do not show them all. */
async function enabledMechanisms(cluster: Cluster): Promise<string[]> {
  const brokers = cluster.isOfControllers ? [] : liveBrokers(cluster);
  const lists = ((await orUnknown(describeConfigs(cluster, brokers, BRIEFLY))) ?? []).flatMap(
    ({ value }) =>
      value
        ?.filter(({ name }) => name.endsWith("sasl.enabled.mechanisms"))
        .map((one) => one.value) ?? null,
  );
  return lists.includes(null)
    ? []
    : [
        ...new Set(
          lists
            .join()
            .toUpperCase()
            .match(/SCRAM-SHA-\d+/g),
        ),
      ];
}

/** Plans new and deleted passwords; one change for each alteration. */
export async function planUserChange(
  cluster: Cluster,
  alterations: readonly ScramAlteration[],
): Promise<Plan<CredentialChange>> {
  const users = await orUnknown(describeUserScramCredentials(cluster, null, BRIEFLY));
  const present = new Map<string, string>(
    users?.flatMap(({ name: user, value = [] }) =>
      value.map(
        ({ mechanism, iterations }) =>
          [keyOf({ user, mechanism }), `${iterations} iterations`] as const,
      ),
    ),
  );
  const changes = alterations.map((alteration): CredentialChange => {
    const { user, mechanism } = alteration;
    const before = users === undefined ? "unknown" : present.get(keyOf(alteration));
    // The changes of one user have one name, so each relies on all its passwords.
    const basis = Object.fromEntries(
      SCRAM.map((one) => [one, present.get(keyOf({ user, mechanism: one }))]),
    );
    const change = { kind: "user", name: user, alteration, basis };
    if (alteration.password === null)
      return { ...change, action: "delete", differences: [difference(mechanism, before, null)] };
    const after = `${alteration.iterations ?? "default"} iterations, password (hidden)`;
    const action = before === undefined ? "create" : "set";
    return { ...change, action, differences: [difference(mechanism, before, after)] };
  });
  const deleted = alterations.filter(({ password }) => password === null);
  const keys = new Set(deleted.map(keyOf));
  const deletesAll =
    present.size > 0 &&
    deleted.length === alterations.length &&
    [...present.keys()].every((key) => keys.has(key));
  const names = [...new Set(deleted.map(({ user }) => user))];
  return {
    changes,
    warnings: [
      ...(await assessLogins(cluster, alterations)),
      ...(deletesAll ? [USERS_RETURN] : []),
    ],
    ...(names.length > 0 && {
      question: `Delete ${names.join(", ")}? They will not be able to log in.`,
    }),
    empty: "There are no such credentials.",
    apply: (open) =>
      alter(
        cluster,
        open.map(({ alteration }) => alteration),
      ),
  };
}

/** Nothing is deleted if a new password is refused, because its user could be left without any. */
async function alter(
  cluster: Cluster,
  alterations: readonly ScramAlteration[],
): Promise<Outcome[]> {
  const { set = [], deleted = [] } = Object.groupBy(alterations, ({ password }) =>
    password === null ? "deleted" : "set",
  );
  const ofSet = await alterCredentials(cluster, set);
  const failure = ofSet.find(({ error }) => error !== undefined);
  const ofDeleted =
    failure === undefined ? await alterCredentials(cluster, deleted) : deleted.map(() => failure);
  return alterations.map(({ password }) => (password === null ? ofDeleted : ofSet).shift()!);
}

function keyOf({ user, mechanism }: Record<"user" | "mechanism", string>): string {
  return `${mechanism} ${user}`;
}
