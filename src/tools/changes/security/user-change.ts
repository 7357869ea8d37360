import {
  describeUserScramCredentials,
  type ScramAlteration,
} from "../../../libraries/client/admin/scram-users.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { difference, type Change, type Outcome, type Plan } from "../plan.ts";
import { assessLogins } from "../risks/login-risks.ts";
import { orUnknown } from "../../../libraries/client/admin/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import { alterCredentials } from "./scram-credentials.ts";

export interface CredentialChange extends Change {
  readonly alteration: ScramAlteration;
}

const USERS_RETURN =
  'No user with a SCRAM password remains. If "moldau secure" has set up this cluster, its next start creates the users of its client files again.';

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
    const change = { kind: "user", name: user, alteration };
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
