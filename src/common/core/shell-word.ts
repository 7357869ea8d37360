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
/** The end of `GRANT` before its command. A terminal may have put line breaks and colours into it. */
const FOR_ADMINISTRATOR = /allow\s+it\s+with:\W*(?:\d+m\W*)*$/;

/** The flags that lead a command to a cluster, each after a space. */
export interface ClusterFlags {
  /** With the user's login. */
  readonly own: string;
  /** Without any login, for a command that an administrator must run because the user was refused. */
  readonly address: string;
}

/** Adds flags to each command of `moldau` in the text, unless its line names a cluster itself. */
export function withClusterFlags(text: string, { own, address }: ClusterFlags): string {
  return text.replaceAll(/.+/g, (line, lineAt: number) =>
    NAMES_CLUSTER.test(line)
      ? line
      : line.replaceAll(SUGGESTED, (start, at: number) => {
          const before = text.slice(Math.max(0, lineAt + at - 100), lineAt + at);
          return start + (FOR_ADMINISTRATOR.test(before) ? address : own);
        }),
  );
}
