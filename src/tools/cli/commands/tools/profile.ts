import * as fs from "node:fs";
import { spawn } from "node:child_process";
import { difference, type Change } from "../../../changes/plan.ts";
import { jaasText } from "../../../../server/config/security/jaas.ts";
import { nearest } from "../../../../common/core/nearest-name.ts";
import { command, type ArgumentSpec, type Options } from "../../command-line/command.ts";
import {
  changeOptions,
  moreConnectionOptions,
  outputOptions,
  shownConnectionOptions,
} from "../../command-line/common-options.ts";
import { flag } from "../../command-line/option.ts";
import { loginOfJaasFile, withReferredValues } from "../../connection/external-values.ts";
import { checkProfileName, ProfileStore, type Profile } from "../../connection/profile-store.ts";
import { knownNames, shownValue } from "../../connection/properties.ts";
import { readClientProperties } from "../../connection/property-file.ts";
import { completeLogin, passwordIn } from "../../connection/secure.ts";
import { loginOf, protocolOf } from "../../connection/security.ts";
import { propertiesOfOptions } from "../../connection/settings.ts";
import { bootstrapOf } from "../../connection/with-cluster.ts";
import { printItems, type Listing } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import { renderTable } from "../../output/table.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { carryOut, changeShape, applyEach } from "../change-plan.ts";

type Properties = ReadonlyMap<string, string>;

/** A profile stores connection options, so the help shows all of them. */
const { profile: _profile, timeout: _timeout, ...addresses } = shownConnectionOptions;

const { verbose: _verbose, ...security } = moreConnectionOptions;
const profileOptions = { ...addresses, ...security };

export const profileCreate = command({
  name: "profile create",
  about: "Save the addresses and credentials of a cluster under a name",
  details:
    "A profile is a properties file of a Kafka client in $XDG_CONFIG_HOME/moldau/profiles that only you can " +
    "read; Kafka's own tools accept it with --command-config. Passwords are never printed.",
  args: [{ name: "<name>", about: "name of the profile" }],
  options: {
    use: flag({ about: "also use it for all following commands" }),
    replace: flag({ about: "replace an existing profile" }),
    ...changeOptions,
    ...outputOptions,
    ...profileOptions,
  },
  examples: [
    ["moldau profile create local -b localhost:9092 --use", "a broker on this machine"],
    [
      "moldau profile create prod -b kafka.example:9093 --tls --user ada",
      "TLS and a login; prompts for the password",
    ],
    [
      "moldau profile create prod --command-config client.properties",
      "from a file of a Java client",
    ],
  ],
  changes: true,
  shape: changeShape,
  async run({ terminal, args: [name = ""], options }): Promise<ExitCode> {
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
      apply: applyEach(() => {
        store.write(name, after);
        if (options.use) store.use(name);
      }),
    });
  },
});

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

const nameArgument: ArgumentSpec = {
  name: "<name>",
  about: "name of the profile",
  completes: "profiles",
};

export const profileUse = command({
  name: "profile use",
  about: "Use a profile for all following commands; - for none",
  args: [nameArgument],
  options: { ...changeOptions, ...outputOptions },
  examples: [
    ["moldau profile use prod", "until you use another; $MOLDAU_PROFILE takes precedence"],
  ],
  changes: true,
  shape: changeShape,
  run({ terminal, args: [name = ""], options }): Promise<ExitCode> {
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
      apply: applyEach(() => store.use(after)),
    });
  },
});

const profileShape = shape("Profile", "one saved connection; secrets are hidden", {
  profile: field.text("name of the profile"),
  inUse: field.boolean("whether commands use it by default"),
  bootstrap: field.text("addresses of brokers"),
  security: field.text("PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"),
  user: field.text("user to log in as; empty without a login"),
  properties: field.map(field.text(""), "all client properties"),
  path: field.text("path of the file"),
});

type ProfileRow = ItemOf<typeof profileShape>;

export const profileList = command({
  name: "profile list",
  about: "List the profiles",
  options: outputOptions,
  examples: [["moldau profile list", "all profiles, and which one is in use"]],
  shape: profileShape,
  async run({ terminal, options }): Promise<ExitCode> {
    const store = new ProfileStore(terminal);
    const inUse = terminal.env["MOLDAU_PROFILE"] ?? store.inUse();
    const rows = store.names().map((name) => rowOf(store.read(name), inUse));
    await printItems(terminal, options, profileListing(rows));
    return ExitCode.ok;
  },
});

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
      { field: "profile" },
      { field: "inUse", title: "in use", text: ({ inUse }) => (inUse ? "yes" : "") },
      { field: "bootstrap", shrinks: true },
      { field: "security" },
      { field: "user" },
      { field: "path", title: "file", wide: true },
    ],
  };
}

const optionalName: ArgumentSpec = {
  name: "[name]",
  about: "name of the profile (default: the one in use)",
  completes: "profiles",
};

/** The given profile, or the one that commands use by default. */
function nameOrInUse(terminal: Terminal, store: ProfileStore, name: string | undefined): string {
  const found = name ?? terminal.env["MOLDAU_PROFILE"] ?? store.inUse();
  if (found !== undefined && found !== "") return found;
  throw usageProblem("no profile is in use", "name one; see: moldau profile list");
}

export const profileShow = command({
  name: "profile show",
  about: "Show a profile, with its secrets hidden",
  args: [optionalName],
  options: outputOptions,
  examples: [["moldau profile show prod", "addresses, security, user"]],
  shape: profileShape,
  async run({ terminal, args: [name], options }): Promise<ExitCode> {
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
          columns: [{ field: "property" }, { field: "value" }],
        },
        true,
      );
      const note = row.inUse ? "in use" : "";
      return `${bold(row.profile)}  ${note}  ${dim(row.path)}\n\n${table}`;
    });
    return ExitCode.ok;
  },
});

/** Edits a copy, and replaces the profile only if the copy is valid. */
export const profileEdit = command({
  name: "profile edit",
  about: "Open a profile in $VISUAL or $EDITOR",
  args: [optionalName],
  options: { ...changeOptions, ...outputOptions },
  examples: [["moldau profile edit prod", "a properties file of a Kafka client"]],
  changes: true,
  shape: changeShape,
  async run({ terminal, args: [name], options }): Promise<ExitCode> {
    const store = new ProfileStore(terminal);
    const profile = store.read(nameOrInUse(terminal, store, name));
    const editor = [terminal.env["VISUAL"], terminal.env["EDITOR"]].find(
      (one) => (one ?? "") !== "",
    );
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
        apply: applyEach(() => fs.renameSync(draft, profile.path)),
      });
    } finally {
      fs.rmSync(draft, { force: true });
    }
  },
});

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

export const profileDelete = command({
  name: "profile delete",
  about: "Delete profiles and their credentials",
  args: [{ name: "<name...>", about: "names of profiles", completes: "profiles" }],
  options: { ...changeOptions, ...outputOptions },
  examples: [["moldau profile delete old", "asks for confirmation"]],
  changes: true,
  shape: changeShape,
  run({ terminal, args: names, options }): Promise<ExitCode> {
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
      apply: applyEach(({ name }: Change) => store.remove(name)),
    });
  },
});

export const profileRename = command({
  name: "profile rename",
  about: "Rename a profile",
  args: [nameArgument, { name: "<to>", about: "new name" }],
  options: { ...changeOptions, ...outputOptions },
  examples: [["moldau profile rename prod production", "a profile in use stays in use"]],
  changes: true,
  shape: changeShape,
  run({ terminal, args: [name = "", to = ""], options }): Promise<ExitCode> {
    const store = new ProfileStore(terminal);
    store.read(name);
    checkProfileName(to);
    if (store.has(to)) throw new Problem("MLD3015", `the profile ${to} already exists`);
    return carryOut(terminal, options, {
      changes: [
        { kind: "profile", name, action: "rename", differences: [difference("name", name, to)] },
      ],
      apply: applyEach(() => store.rename(name, to)),
    });
  },
});
