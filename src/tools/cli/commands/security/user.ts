import { replannable } from "../../../changes/confirmation.ts";
import { planPasswords, planUserChange } from "../../../changes/security/user-change.ts";
import {
  describeUserScramCredentials,
  type ScramAlteration,
  type ScramMechanism,
} from "../../../../libraries/client/calls/scram-users.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { Options } from "../../command-line/command.ts";
import { text, texts, whole } from "../../command-line/option.ts";
import { passwordIn } from "../../connection/secure.ts";
import { printItems } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import { SCRAM_MECHANISMS } from "../../parsing/choices.ts";
import { notFound } from "../../parsing/name-patterns.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { askSecret } from "../../terminal/prompt.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { queryCommand } from "../query-command.ts";
import { userText } from "../../../admin/names/acl-text.ts";
import { oneOf } from "../../../changes/input/checks.ts";

const userShape = shape("User", "one user with SCRAM credentials", {
  user: field.text("name of the user"),
  credentials: field.list(
    field.object(
      { mechanism: field.text("SCRAM-SHA-256 or SCRAM-SHA-512"), iterations: field.integer("") },
      "",
    ),
    "one per mechanism",
  ),
});

type UserRow = ItemOf<typeof userShape>;

export const userList = queryCommand({
  name: "user list",
  about: "List the users with SCRAM credentials",
  args: [{ name: "[name...]", about: "names of users", completes: "users" }],
  options: {},
  examples: [["moldau user list", "names, mechanisms, iterations"]],
  shape: userShape,
  async run({ terminal, args: names, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const items = await usersOf(cluster, names);
    await printItems<UserRow>(terminal, options, {
      items,
      id: ({ user }) => user,
      empty: "There are no users with SCRAM credentials. Create one with: moldau user set ada",
      columns: [
        { field: "user", text: ({ user }) => userText(user) },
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
  },
});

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

function mechanismsOf(given: readonly string[]): readonly ScramMechanism[] {
  return given.map((name) => oneOf(...SCRAM_MECHANISMS)(name.toUpperCase(), "--mechanism"));
}

const mechanism = texts({
  takes: "name",
  about: "SCRAM-SHA-256 or SCRAM-SHA-512",
  completes: SCRAM_MECHANISMS,
});

export const userSet = changeCommand({
  name: "user set",
  about: "Create a user with SCRAM credentials, or change a password",
  args: [{ name: "<name>", about: "name of the user", completes: "users" }],
  options: {
    mechanism: { ...mechanism, about: `${mechanism.about} (default: SCRAM-SHA-512)` },
    iterations: whole({
      takes: "count",
      min: 4096,
      max: 16_384,
      about: "hash iterations; more make passwords harder to guess (default: 8192; 4096 to 16384)",
    }),
    "new-password-file": text({
      takes: "file",
      about: "file with the password; - for stdin (default: a prompt)",
      completes: "files",
    }),
  },
  examples: [
    ["moldau user set ada", "prompts for the password"],
    ["pwgen 24 1 | moldau user set ada --new-password-file -", "from another program"],
  ],
  async run({ terminal, args: [user = ""], options, connect }): Promise<ExitCode> {
    const asked = mechanismsOf(options.mechanism);
    const mechanisms: readonly ScramMechanism[] = asked.length === 0 ? ["SCRAM-SHA-512"] : asked;
    const password = options["dry-run"] ? "" : await newPassword(terminal, options, user);
    const wanted = { user, set: mechanisms, delete: [], password, iterations: options.iterations };
    const plan = await planPasswords(await connect(), wanted, { validates: options["dry-run"] });
    return carryOut(terminal, options, plan);
  },
});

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

export const userDelete = changeCommand({
  name: "user delete",
  about: "Delete users, or their credentials for one mechanism",
  args: [{ name: "<name...>", about: "names of users", completes: "users" }],
  options: { mechanism: { ...mechanism, about: `only ${mechanism.about}` } },
  examples: [["moldau user delete ada", "asks for confirmation"]],
  async run({ terminal, args: users, options, connect }): Promise<ExitCode> {
    const only = mechanismsOf(options.mechanism);
    const cluster = await connect();
    const alterations: ScramAlteration[] = [];
    for (const { user, credentials } of await usersOf(cluster, users)) {
      for (const { mechanism } of credentials) {
        const known = SCRAM_MECHANISMS.find((one) => one === mechanism);
        if (known === undefined || (only.length > 0 && !only.includes(known))) continue;
        alterations.push({ user, mechanism: known, password: null });
      }
    }
    return carryOut(
      terminal,
      options,
      await replannable(() => planUserChange(cluster, alterations)),
    );
  },
});
