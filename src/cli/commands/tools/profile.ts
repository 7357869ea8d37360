import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../specs/command-spec.ts";
import type {
  profileCreate,
  profileDelete,
  profileEdit,
  profileList,
  profileRename,
  profileShow,
  profileUse,
} from "../../specs/profile.ts";
import { loginOfJaasFile, withReferredValues } from "../../connection/external-values.ts";
import { knownNames, shownValue } from "../../connection/properties.ts";
import { readClientProperties } from "../../connection/property-file.ts";
import { jaasText } from "../../../config/security/jaas.ts";
import { completeLogin, passwordIn } from "../../connection/secure.ts";
import { loginOf, protocolOf } from "../../connection/security.ts";
import { propertiesOfOptions } from "../../connection/settings.ts";
import { bootstrapOf } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { printItems, type Listing } from "../../output/listing.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { checkProfileName, ProfileStore, type Profile } from "../../connection/profile-store.ts";
import type { ProfileRow } from "../../shapes/profile.ts";
import { nearest } from "../../../core/nearest-word.ts";
import { renderTable } from "../../output/table.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { difference, type Change } from "../../../changes/plan.ts";

type Properties = ReadonlyMap<string, string>;

export async function runCreate(
  terminal: Terminal,
  [name = ""]: readonly string[],
  options: Options<typeof profileCreate>,
): Promise<ExitCode> {
  checkProfileName(name);
  const store = new ProfileStore(terminal);
  const exists = store.has(name);
  if (exists && !options.replace) {
    throw new Problem("MLD3015", `the profile ${name} already exists`, {
      remedy: "change it with moldau profile edit, or pass --replace",
    });
  }
  const before: Properties = exists ? store.read(name).properties : new Map();
  const after = await propertiesOf(terminal, options);
  const change: Change = {
    kind: "profile",
    name,
    action: exists ? "alter" : "create",
    differences: differencesOf(before, after),
  };
  return carryOut(terminal, options, {
    changes: [change],
    apply: () => {
      store.write(name, after);
      if (options.use) store.use(name);
      return Promise.resolve([{}]);
    },
  });
}

/** The properties from options alone: of the environment, only the password of `--user` is used. */
async function propertiesOf(
  terminal: Terminal,
  options: Options<typeof profileCreate>,
): Promise<Properties> {
  const kept = propertiesOfOptions(options);
  if (!kept.has("bootstrap.servers")) {
    throw usageProblem("a profile needs an address", "add -b host:9092");
  }
  const resolved = withReferredValues(terminal, kept);
  const refersToLogin = [...kept].some(
    ([name, text]) => name.startsWith("sasl.") && resolved.get(name) !== text,
  );
  bootstrapOf(resolved);
  const file = options["password-file"];
  const fromEnvironment = terminal.env["MOLDAU_PASSWORD"];
  if (file !== undefined) kept.set("sasl.password", await passwordIn(terminal, file));
  else if (options.user !== undefined && fromEnvironment !== undefined && fromEnvironment !== "") {
    kept.set("sasl.password", fromEnvironment);
  }
  checkSecurity(resolved);
  // Without a type, Java would read the file as a JKS store.
  if (options.ca !== undefined) kept.set("ssl.truststore.type", "PEM");
  // A login that is kept elsewhere is not copied.
  if (refersToLogin || loginOfJaasFile(terminal, resolved) !== undefined) return kept;
  const login = await completeLogin(
    terminal,
    options,
    loginOf(withReferredValues(terminal, kept)),
    resolved,
  );
  if (login !== undefined && login.mechanism !== "OAUTHBEARER") {
    kept.set("sasl.mechanism", login.mechanism);
    kept.set("sasl.jaas.config", jaasText(login.mechanism, login.username, login.password ?? ""));
    kept.delete("sasl.password");
  }
  return kept;
}

/** Throws a usage problem for a wrong security protocol or a misspelt property. */
function checkSecurity(properties: Properties): void {
  protocolOf(properties);
  const known = new Set(knownNames());
  for (const name of properties.keys()) {
    if (known.has(name) || !name.startsWith("s")) continue;
    const near = nearest(name, known);
    if (near !== undefined) {
      throw usageProblem(`there is no property "${name}"`, `did you mean: ${near}`);
    }
  }
}

function differencesOf(before: Properties, after: Properties) {
  const names = [...new Set([...before.keys(), ...after.keys()])];
  const shown = (of: Properties, name: string): string | undefined => {
    const value = of.get(name);
    return value === undefined ? undefined : shownValue(name, value);
  };
  return names
    .filter((name) => before.get(name) !== after.get(name))
    .map((name) => difference(name, shown(before, name), shown(after, name)));
}

export function runUse(
  terminal: Terminal,
  [name = ""]: readonly string[],
  options: Options<typeof profileUse>,
): Promise<ExitCode> {
  const store = new ProfileStore(terminal);
  const before = store.inUse();
  const after = name === "-" ? undefined : store.read(name).name;
  const change: Change = {
    kind: "profile",
    name: after ?? "(none)",
    action: "use",
    differences: [difference("in use", before, after)],
    ...(before === after ? { settled: { result: "unchanged" } } : {}),
  };
  return carryOut(terminal, options, {
    changes: [change],
    apply: () => {
      store.use(after);
      return Promise.resolve([{}]);
    },
  });
}

export async function runList(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof profileList>,
): Promise<ExitCode> {
  const store = new ProfileStore(terminal);
  const inUse = terminal.env["MOLDAU_PROFILE"] ?? store.inUse();
  const rows = store.names().map((name) => rowOf(store.read(name), inUse));
  await printItems(terminal, options, profileListing(rows));
  return ExitCode.ok;
}

function rowOf({ name, path, properties }: Profile, inUse: string | undefined): ProfileRow {
  const shown = [...properties].map(([property, value]) => [property, shownValue(property, value)]);
  return {
    profile: name,
    inUse: name === inUse,
    bootstrap: properties.get("bootstrap.servers") ?? "",
    security: (properties.get("security.protocol") ?? "PLAINTEXT").toUpperCase(),
    user: properties.get("sasl.username") ?? "",
    properties: Object.fromEntries(shown),
    path,
  };
}

function profileListing(items: readonly ProfileRow[]): Listing<ProfileRow> {
  return {
    items,
    id: ({ profile }) => profile,
    empty:
      "There are no profiles yet. Create one with: moldau profile create local -b localhost:9092",
    columns: [
      { title: "profile", of: ({ profile }) => profile },
      {
        title: "in use",
        field: "inUse",
        of: ({ inUse }) => inUse,
        text: ({ inUse }) => (inUse ? "yes" : ""),
      },
      { title: "bootstrap", of: ({ bootstrap }) => bootstrap, shrinks: true },
      { title: "security", of: ({ security }) => security },
      { title: "user", of: ({ user }) => user },
      { title: "file", field: "path", of: ({ path }) => path, wide: true },
    ],
  };
}

/** The given profile, or the one that commands use by default. */
function nameOrInUse(terminal: Terminal, store: ProfileStore, name: string | undefined): string {
  const found = name ?? terminal.env["MOLDAU_PROFILE"] ?? store.inUse();
  if (found !== undefined && found !== "") return found;
  throw usageProblem("no profile is in use", "name one; see: moldau profile list");
}

export async function runShow(
  terminal: Terminal,
  [name]: readonly string[],
  options: Options<typeof profileShow>,
): Promise<ExitCode> {
  const store = new ProfileStore(terminal);
  const shown = store.read(nameOrInUse(terminal, store, name));
  const row = rowOf(shown, terminal.env["MOLDAU_PROFILE"] ?? store.inUse());
  const listing = { ...profileListing([row]), single: true };
  await printItems(terminal, options, listing, () => {
    const { bold, dim } = paintFor(terminal, terminal.stdout);
    const properties = Object.entries(row.properties).map(([property, value]) => ({
      property,
      value,
    }));
    const table = renderTable(
      terminal,
      {
        items: properties,
        columns: [
          { title: "property", of: ({ property }) => property },
          { title: "value", of: ({ value }) => value },
        ],
      },
      true,
    );
    const note = row.inUse ? "in use" : "";
    return `${bold(row.profile)}  ${note}  ${dim(row.path)}\n\n${table}`;
  });
  return ExitCode.ok;
}

/** Edits a copy, and replaces the profile only if the copy is valid. */
export async function runEdit(
  terminal: Terminal,
  [name]: readonly string[],
  options: Options<typeof profileEdit>,
): Promise<ExitCode> {
  const store = new ProfileStore(terminal);
  const profile = store.read(nameOrInUse(terminal, store, name));
  const editor = [terminal.env["VISUAL"], terminal.env["EDITOR"]].find((one) => (one ?? "") !== "");
  if (editor === undefined) {
    throw usageProblem("$EDITOR is not set", `set it, or edit ${profile.path} yourself`);
  }
  const draft = `${profile.path}.draft`;
  fs.copyFileSync(profile.path, draft);
  fs.chmodSync(draft, DRAFT_MODE);
  try {
    await edit(editor, draft);
    const after = readClientProperties(draft);
    const resolved = withReferredValues(terminal, after);
    bootstrapOf(resolved);
    checkSecurity(resolved);
    const differences = differencesOf(profile.properties, after);
    const change: Change = {
      kind: "profile",
      name: profile.name,
      action: "alter",
      differences,
      ...(differences.length === 0 ? { settled: { result: "unchanged" } } : {}),
    };
    return await carryOut(terminal, options, {
      changes: [change],
      apply: () => {
        fs.renameSync(draft, profile.path);
        return Promise.resolve([{}]);
      },
    });
  } finally {
    fs.rmSync(draft, { force: true });
  }
}

const DRAFT_MODE = 0o600;

/** Resolves when the editor has ended without an error. */
function edit(editor: string, file: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(`${editor} "${file}"`, { stdio: "inherit", shell: true });
    child.on("error", reject);
    child.on("exit", (code) => {
      if (code === 0) resolve();
      else
        reject(
          new Problem("MLD2004", `the editor failed with exit code ${code}; nothing was changed`),
        );
    });
  });
}

export function runDelete(
  terminal: Terminal,
  names: readonly string[],
  options: Options<typeof profileDelete>,
): Promise<ExitCode> {
  const store = new ProfileStore(terminal);
  const changes = names.map((name): Change => {
    const { properties } = store.read(name);
    return {
      kind: "profile",
      name,
      action: "delete",
      differences: differencesOf(properties, new Map()),
    };
  });
  return carryOut(terminal, options, {
    changes,
    question: `Delete ${names.join(", ")} with all credentials?`,
    apply: (open) => {
      for (const { name } of open) store.remove(name);
      return Promise.resolve(open.map(() => ({})));
    },
  });
}

export function runRename(
  terminal: Terminal,
  [name = "", to = ""]: readonly string[],
  options: Options<typeof profileRename>,
): Promise<ExitCode> {
  const store = new ProfileStore(terminal);
  store.read(name);
  checkProfileName(to);
  if (store.has(to)) throw new Problem("MLD3015", `the profile ${to} already exists`);
  return carryOut(terminal, options, {
    changes: [
      { kind: "profile", name, action: "rename", differences: [difference("name", name, to)] },
    ],
    apply: () => {
      store.rename(name, to);
      return Promise.resolve([{}]);
    },
  });
}
