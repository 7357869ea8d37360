/** A word for the shell, quoted if necessary. */
export function shellWord(text: string): string {
  return /^[\w./:=@,+-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** A command of `moldau` with one name, which may look like an option. The flags must be quoted already. */
export function commandFor(command: string, name: string, flags: readonly string[]): string {
  const words = name.startsWith("-")
    ? [...flags, "--", shellWord(name)]
    : [shellWord(name), ...flags];
  return `moldau ${command} ${words.join(" ")}`;
}

/** The command of `moldau` that follows a colon and ends a text, if there is one. */
export function finalCommand(text: string): string | undefined {
  return /: (moldau (?:(?![.,;:] ).)*[^.])$/.exec(text)?.[1];
}

const SUGGESTED =
  /\bmoldau(?= (?:topic|group|lag|record|replay|streams|txn|cluster|node|broker|config|acl|user|quota)\b)/g;
const NAMES_CLUSTER = / (?:-b|--profile|--command-config|--bootstrap-controller) /;

/** Adds flags, each after a space, to each command of `moldau` in the text, unless its line names a cluster itself. */
export function withClusterFlags(text: string, flags: string): string {
  return text.replaceAll(/.+/g, (line) =>
    NAMES_CLUSTER.test(line) ? line : line.replaceAll(SUGGESTED, (start) => start + flags),
  );
}
