import { DEFAULT_BOOTSTRAP, OUTPUT_FORMATS, SASL_MECHANISMS } from "../parsing/choices.ts";
import { warnWith } from "./flag-rules.ts";
import {
  allRare,
  choice,
  duration,
  flag,
  pairs,
  text,
  fileName,
  whole,
  type Values,
} from "./option.ts";
import { moveReplicas } from "../../changes/declared/moves.ts";
import { flagsOf } from "./declared-flags.ts";

export const PORT_MAX = 65_535;

const section = "connection";

/** Connection options in the help of every command. */
export const shownConnectionOptions = {
  bootstrap: text({
    short: "b",
    takes: "host:port,…",
    about: `addresses of brokers (default: $MOLDAU_BOOTSTRAP, the profile's, ${DEFAULT_BOOTSTRAP})`,
    section,
  }),
  profile: text({
    takes: "name",
    about: "connect as this profile says (default: $MOLDAU_PROFILE, then the profile in use)",
    completes: "profiles",
    section,
  }),
  override: pairs({
    short: "X",
    takes: "name=value",
    about: "a property of a Kafka client, such as security.protocol=SSL",
    section,
  }),
  timeout: duration({
    takes: "duration",
    about: "how long to wait for a broker and its responses (default: 30s)",
    section,
  }),
};

/** Connection options that only `--help-all` and `moldau help connection` show. */
export const moreConnectionOptions = {
  "bootstrap-controller": text({
    takes: "host:port,…",
    about:
      "addresses of controllers, in place of brokers: for the quorum, features, settings, ACLs",
    section,
  }),
  tls: flag({ about: "encrypt, and verify the broker's certificate", section }),
  ca: fileName({
    about: "PEM file of the CA that signed the broker's certificate (default: the system's)",
    rules: [warnWith("--ca", "--insecure")],
    section,
  }),
  cert: fileName({ about: "PEM file with this client's certificate", section }),
  "cert-key": fileName({ about: "PEM file with its private key", section }),
  insecure: flag({ about: "encrypt, without verifying the certificate", section }),
  "sasl-mechanism": text({
    takes: "name",
    about: `${SASL_MECHANISMS.join(", ")} (default with --user: SCRAM-SHA-512)`,
    completes: SASL_MECHANISMS,
    section,
  }),
  user: text({ takes: "name", about: "user to log in as (default: $MOLDAU_USER)", section }),
  "password-file": fileName({
    about: "file with the password; - for stdin (default: $MOLDAU_PASSWORD, or a prompt)",
    section,
  }),
  "command-config": fileName({
    about: "properties file of a Kafka client, as for Kafka's own tools",
    section,
  }),
  registry: text({
    takes: "url",
    about:
      "schema registry, such as http://localhost:8081 (default: $MOLDAU_REGISTRY, the profile's)",
    section,
  }),
  verbose: flag({ about: "log what the client does, on stderr", section }),
};

/** Options of every command that connects to a cluster. */
export const connectionOptions = {
  ...shownConnectionOptions,
  ...allRare(moreConnectionOptions),
};

/** Shows `--registry` in the help of a command that uses a schema registry. */
export const shownRegistry = { registry: moreConnectionOptions.registry };

/** Options of every command that prints a list. */
export const outputOptions = {
  output: choice({
    short: "o",
    takes: "format",
    of: OUTPUT_FORMATS,
    about: `${OUTPUT_FORMATS.join(", ")} (default: table; ndjson in a pipe)`,
    section: "output",
  }),
  template: text({
    takes: "text",
    about: "print each item like this: '%{topic} %{partitions}'",
    rules: [warnWith("--output", "--template")],
    section: "output",
  }),
  schema: flag({ about: "print the fields of the output, and exit", section: "output" }),
};

/** Every command that changes something has this option. */
export const dryRunOption = { "dry-run": flag({ about: "show the changes without making them" }) };

/** The dry run of the commands that read as a member of a group. */
export const groupDryRunOption = {
  "dry-run": flag({ about: "read from the offsets of the group, without joining or committing" }),
};

/** Options of the commands that may ask before a change. */
export const changeOptions = {
  ...dryRunOption,
  yes: flag({ short: "y", about: "do not ask for confirmation" }),
};

/** Option of the commands that make a recovery point before their change. */
export const undoOption = {
  "allow-no-undo": flag({
    about: "continue if the cluster has a backup, but no recovery point can be made first",
    rare: true,
  }),
};

/** `--broker` of the commands that ask all nodes by default. */
export function brokerOption(about: string) {
  return whole({ selects: true, takes: "id", min: 0, about, completes: "brokers" });
}

/** `-r` of every command that takes names. */
export function regexOption(noun: string) {
  const about = `names are regular expressions that match the whole name of a ${noun}`;
  return flag({ short: "r", about });
}

/** Options of every command that moves replicas. */
export const waitOptions = {
  ...flagsOf(moveReplicas),
  "no-wait": flag({ about: "do not wait until the new replicas are in sync" }),
};

/** How to connect. Every part may be missing, because Kafka's tools and `profile create` have only some of them. */
export type ConnectionOptions = Partial<
  Omit<Values<typeof connectionOptions>, "command-config">
> & {
  /** Kafka's tools have several flags for files. */
  readonly "command-config"?: string | readonly string[] | undefined;
  /** Single properties of Kafka's tools, also such as are not about the connection. */
  readonly properties?: ReadonlyMap<string, string>;
};

/** How to print. Commands with formats of their own have only some of these options. */
export type OutputOptions = Partial<Values<typeof outputOptions>>;

/** How to carry out a change and print its result. */
export type ChangeOptions = Values<typeof changeOptions> & OutputOptions;

/** How to carry out a change that destroys records or offsets. */
export type UndoOptions = ChangeOptions & Values<typeof undoOption>;
