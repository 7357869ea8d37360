import {
  describeUserScramCredentials,
  type ScramAlteration,
  type ScramMechanism,
} from "../../../client/admin/scram-users.ts";
import { NEW_USER_ITERATIONS } from "../../../core/scram-iterations.ts";
import { askSecret } from "../../terminal/prompt.ts";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { userDelete, userList, userSet } from "../../specs/security.ts";
import { passwordIn } from "../../connection/secure.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { printItems } from "../../output/listing.ts";
import { notFound } from "../../parsing/name-patterns.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { UserRow } from "../../shapes/security.ts";
import { SCRAM_MECHANISMS } from "../../parsing/choices.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { planUserChange } from "../../../changes/security/user-change.ts";

/** `moldau user list`. */
export function runList(
  terminal: Terminal,
  names: readonly string[],
  options: Options<typeof userList>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const items = await usersOf(cluster, names);
    await printItems<UserRow>(terminal, options, {
      items,
      id: ({ user }) => user,
      empty: "There are no users with SCRAM credentials. Create one with: moldau user set ada",
      columns: [
        { title: "user", of: ({ user }) => user },
        {
          title: "credentials",
          of: ({ credentials }) =>
            credentials
              .map(({ mechanism, iterations }) => `${mechanism} (${iterations})`)
              .join(", "),
        },
      ],
    });
    return ExitCode.ok;
  });
}

async function usersOf(cluster: Cluster, names: readonly string[]): Promise<UserRow[]> {
  const outcomes = await describeUserScramCredentials(cluster, names.length === 0 ? null : names);
  const rows: UserRow[] = [];
  for (const { name, value, error } of outcomes) {
    if (error?.code === "RESOURCE_NOT_FOUND") {
      const all = await describeUserScramCredentials(cluster, null);
      throw notFound(
        "user",
        name,
        all.map((one) => one.name),
      );
    }
    if (error !== undefined) throw error;
    rows.push({ user: name, credentials: [...value] });
  }
  return rows.sort((a, b) => (a.user < b.user ? -1 : 1));
}

function mechanismsOf(
  options: Options<typeof userDelete | typeof userSet>,
): readonly ScramMechanism[] {
  return options.mechanism.map((text) => {
    const found = SCRAM_MECHANISMS.find((one) => one === text.toUpperCase());
    if (found !== undefined) return found;
    throw usageProblem(`there is no --mechanism "${text}"`, `use ${SCRAM_MECHANISMS.join(", ")}`);
  });
}

/** `moldau user set`. */
export async function runSet(
  terminal: Terminal,
  [user = ""]: readonly string[],
  options: Options<typeof userSet>,
): Promise<ExitCode> {
  const iterations = options.iterations ?? NEW_USER_ITERATIONS;
  const asked = mechanismsOf(options);
  const mechanisms: readonly ScramMechanism[] = asked.length === 0 ? ["SCRAM-SHA-512"] : asked;
  const password = options["dry-run"] ? "" : await newPassword(terminal, options, user);
  return withCluster(terminal, options, async (cluster) => {
    // A dry run must fail for a user who has no permissions on the cluster.
    if (options["dry-run"]) await describeUserScramCredentials(cluster, null);
    const alterations = mechanisms.map((mechanism) => ({ user, mechanism, iterations, password }));
    return carryOut(terminal, options, await planUserChange(cluster, alterations));
  });
}

async function newPassword(
  terminal: Terminal,
  options: Options<typeof userSet>,
  user: string,
): Promise<string> {
  const file = options["new-password-file"];
  const password =
    file === undefined
      ? await askSecret(terminal, `New password of ${user}: `)
      : await passwordIn(terminal, file);
  if (password === undefined) {
    throw usageProblem(`${user} needs a password`, "use --new-password-file; - for stdin");
  }
  if (password === "") throw usageProblem("the password is empty");
  if (file !== undefined) return password;
  const again = await askSecret(terminal, "Repeat the password: ");
  if (again !== password) throw usageProblem("the passwords differ", "try again");
  return password;
}

/** `moldau user delete`. */
export function runDelete(
  terminal: Terminal,
  users: readonly string[],
  options: Options<typeof userDelete>,
): Promise<ExitCode> {
  const only = mechanismsOf(options);
  return withCluster(terminal, options, async (cluster) => {
    const alterations: ScramAlteration[] = [];
    for (const { user, credentials } of await usersOf(cluster, users)) {
      for (const { mechanism } of credentials) {
        const known = SCRAM_MECHANISMS.find((one) => one === mechanism);
        if (known === undefined || (only.length > 0 && !only.includes(known))) continue;
        alterations.push({ user, mechanism: known, password: null });
      }
    }
    return carryOut(terminal, options, await planUserChange(cluster, alterations));
  });
}
