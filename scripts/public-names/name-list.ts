/** Names by what they belong to, such as the methods by their class or the flags by their command. */
export type NameList = Map<string, Set<string>>;

export const LIST_FILE = "scripts/public-names/public-names.txt";

const HEAD = `# Everything that programs of users may rely on. A test fails when a name of this list is gone.
# "npm run docs" adds new names. Never remove one: give it a better name beside the old one.
`;

export function addNames(list: NameList, owner: string, names: Iterable<string>): void {
  list.set(owner, new Set([...(list.get(owner) ?? []), ...names]));
}

/** The text has a line for each owner, and below it an indented line for each name. */
export function parseList(text: string): NameList {
  const list: NameList = new Map();
  let names = new Set<string>();
  for (const line of text.split(/\r?\n/)) {
    if (line.startsWith("  ")) names.add(line.trim());
    else if (line !== "" && !line.startsWith("#")) list.set(line, (names = new Set()));
  }
  return list;
}

export function listText(list: NameList): string {
  const lines = [...list.keys()]
    .sort()
    .flatMap((owner) => [owner, ...[...(list.get(owner) ?? [])].sort().map((name) => `  ${name}`)]);
  return `${HEAD}\n${lines.join("\n")}\n`;
}

/** The entries of `list` that `other` lacks. */
export function missingIn(other: NameList, list: NameList): string[] {
  return [...list].flatMap(([owner, names]) => {
    const there = other.get(owner);
    if (there === undefined) return [owner];
    return [...names].filter((name) => !there.has(name)).map((name) => `${owner}: ${name}`);
  });
}
