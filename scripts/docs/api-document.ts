/** Makes `docs/reference/api/` from the exports of the package. */
import type { Member } from "./declarations.ts";
import { isSchema, KAFKAJS_ENTRY, packageExports, type ExportedName } from "./exported-names.ts";
import { withoutInternals } from "./internal-names.ts";
import { optionsTable } from "./options-document.ts";

const FOLDER = "docs/reference/api";

/** A page, and the folders whose exports it describes. The first page that fits is taken. */
interface Page {
  readonly name: string;
  readonly title: string;
  readonly about: string;
  readonly folders: readonly string[];
}

const pages: readonly Page[] = [
  {
    name: "admin",
    title: "Admin",
    about: "`kafka.admin` manages topics, groups, settings, users and the cluster.",
    folders: ["src/libraries/client/admin", "src/libraries/client/calls"],
  },
  {
    name: "producer",
    title: "Producer and transactions",
    about:
      "`kafka.producer()` writes records, and `kafka.transaction()` makes several writes atomic.",
    folders: ["src/libraries/client/producer"],
  },
  {
    name: "worker",
    title: "Worker",
    about:
      "`kafka.worker()` calls a function for each record, with retries, dead letters and a timeout.",
    folders: ["src/libraries/client/worker"],
  },
  {
    name: "consumer",
    title: "Consumer",
    about: "`kafka.consume()` reads records, alone or as a member of a group.",
    folders: [
      "src/libraries/client/consumer",
      "src/libraries/client/group",
      "src/libraries/client/reading",
      "src/libraries/client/failures",
    ],
  },
  {
    name: "share",
    title: "Share groups",
    about:
      "`kafka.share()` reads a topic as a job queue, in which each record is acknowledged by itself.",
    folders: ["src/libraries/client/share"],
  },
  {
    name: "topics",
    title: "Typed topics",
    about: "`topic()` declares a topic with the codecs that encode its keys, values and headers.",
    folders: ["src/libraries/client/topics"],
  },
  {
    name: "streams",
    title: "Stream processing",
    about: "`moldau/streams` transforms, aggregates and joins topics, exactly once.",
    folders: ["src/libraries/streams"],
  },
  {
    name: "postgres",
    title: "Outbox and change capture for PostgreSQL",
    about:
      "`moldau/postgres` stores events in a database transaction, and sends each exactly once. It also keeps topics equal to tables.",
    folders: ["src/libraries/postgres"],
  },
  {
    name: "live",
    title: "Live views",
    about:
      "`moldau/live` sends the newest value of each key to browsers, where `moldau/browser` receives it.",
    folders: ["src/libraries/live"],
  },
  {
    name: "testing",
    title: "Test kit",
    about: "`moldau/testing` runs a real broker in the process of a test.",
    folders: ["src/testing", "src/common/platform/simulated"],
  },
  {
    name: "protocol",
    title: "Protocol",
    about:
      "`moldau/protocol` has the messages and stored records of Apache Kafka, and codecs for them.",
    folders: ["src/common/protocol"],
  },
  {
    name: "client",
    title: "Client",
    about:
      "`connect()` opens a client. Its errors, diagnostics, TLS and authentication are here too.",
    folders: ["src"],
  },
];

/** Schemas get a table instead of a section each. */
const SCHEMAS = `## Schemas

Each message and stored record has a schema \`name\`. It decodes to \`ValueOf<typeof name>\`, and encodes
\`InputOf<typeof name>\`. Their fields and versions are in the files.
`;

const kinds: readonly (readonly [kind: ExportedName["kind"], title: string])[] = [
  ["function", "Functions"],
  ["class", "Classes"],
  ["constant", "Constants"],
  ["interface", "Interfaces"],
  ["type", "Types"],
];

/** Each exported name with the entry points that export it, except the names of kafkajs. */
export function everyName(): ReadonlyMap<ExportedName, readonly string[]> {
  const byPlace = new Map<string, { readonly found: ExportedName; readonly from: string[] }>();
  for (const [entry, names] of packageExports()) {
    if (entry === KAFKAJS_ENTRY) continue;
    for (const found of names) {
      const place = `${found.file} ${found.name}`;
      const before = byPlace.get(place);
      if (before === undefined) byPlace.set(place, { found, from: [entry] });
      else before.from.push(entry);
    }
  }
  return new Map([...byPlace.values()].map(({ found, from }) => [found, from]));
}

/** The pages by their paths. */
export async function apiDocuments(): Promise<Map<string, string>> {
  const names = [...everyName()].flatMap(([exported, entries]): NameWithEntries[] => {
    const shown = withoutInternals(exported);
    return shown === undefined ? [] : [[shown, entries]];
  });
  const pageIndex = new PageIndex(names.map(([name]) => name));
  const documents = new Map([[`${FOLDER}/README.md`, index(names, pageIndex)]]);
  for (const page of pages) {
    const own = names.filter(([name]) => pageIndex.pageOf(name) === page);
    if (own.length > 0)
      documents.set(`${FOLDER}/${page.name}.md`, await pageText(page, own, pageIndex));
  }
  return documents;
}

/** Finds the page of each name. */
class PageIndex {
  readonly #names = new Map<string, ExportedName>();

  constructor(names: readonly ExportedName[]) {
    for (const name of names) if (!isSchema(name)) this.#names.set(name.name, name);
  }

  pageOf({ file }: ExportedName): Page {
    const page = pages.find(({ folders }) =>
      folders.some((folder) => file.startsWith(`${folder}/`)),
    );
    if (page === undefined) throw new Error(`${file} is on no page`);
    return page;
  }

  /** A link from a page to a name; without a link where no page has it. */
  link(name: string, from: string): string {
    const [whole = ""] = name.split(".");
    const found = this.#names.get(whole);
    if (found === undefined) return `\`${name}\``;
    const page = this.pageOf(found).name;
    // GitHub's anchor of the heading. Names that differ only in case are of different kinds.
    const anchor = `${whole.toLowerCase()}-${found.kind}`;
    return `[\`${name}\`](${page === from ? "" : `${page}.md`}#${anchor})`;
  }
}

type NameWithEntries = readonly [name: ExportedName, entries: readonly string[]];

function index(names: readonly NameWithEntries[], pageIndex: PageIndex): string {
  const parts = [
    "# API\n",
    "<!-- Made by `npm run docs` from the sources; do not edit. -->\n",
    "This index lists the functions, classes and types that programs use. Each link leads to its signature and description.\nFor examples, begin with [the client](../../develop/client.md) or [the test kit](../../develop/testing.md).\n",
    "[`moldau/kafkajs`](../../start/kafkajs-drop-in.md) is left out, because it has the API of kafkajs. So are the\nexports and members that only Moldau itself uses.\n",
  ];
  for (const page of pages) {
    const own = names.filter(([name]) => pageIndex.pageOf(name) === page && !isSchema(name));
    if (own.length === 0) continue;
    parts.push(`## [${page.title}](${page.name}.md)\n`, `${page.about}\n`);
    for (const [kind, title] of kinds) {
      const links = own
        .filter(([name]) => name.kind === kind)
        .map(([{ name }]) => pageIndex.link(name, "README"))
        .sort();
      if (links.length > 0) parts.push(`${title}: ${links.join(", ")}\n`);
    }
  }
  return `${parts.join("\n").trimEnd()}\n`;
}

async function pageText(
  page: Page,
  names: readonly NameWithEntries[],
  pageIndex: PageIndex,
): Promise<string> {
  const parts = [`# ${page.title}\n`, `${page.about} [All names](README.md).\n`];
  for (const [kind, title] of kinds) {
    const own = names
      .filter(([name]) => name.kind === kind && !isSchema(name))
      .sort(([a], [b]) => (a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1));
    if (own.length === 0) continue;
    parts.push(`## ${title}\n`);
    for (const [name, entries] of own) parts.push(await nameText(name, entries, page, pageIndex));
  }
  const schemas = names.filter(([name]) => isSchema(name));
  if (schemas.length > 0) parts.push(SCHEMAS, schemaTable(schemas.map(([name]) => name)));
  return `${parts.join("\n").trimEnd()}\n`;
}

async function nameText(
  exported: ExportedName,
  entries: readonly string[],
  page: Page,
  pageIndex: PageIndex,
): Promise<string> {
  const { name, kind, doc, signature, members } = exported;
  const from = entries.map((entry) => `\`${entry}\``).join(", ");
  const parts = [`### \`${name}\` ${kind}\n`, `${prose(doc, page, pageIndex)}\n`];
  parts.push((await optionsTable(exported)) ?? code(signature));
  for (const member of members) {
    if (member.isOverride && member.doc === "") continue;
    parts.push(memberText(name, member, page, pageIndex));
  }
  parts.push(`From ${from}.\n`);
  return parts.join("\n");
}

function memberText(
  owner: string,
  { name, doc, signature }: Member,
  page: Page,
  pageIndex: PageIndex,
): string {
  const title = name === "constructor" ? `new ${owner}` : `${owner}.${name}`;
  const parts = [`#### \`${title}\`\n`, code(signature)];
  if (doc !== "") parts.push(`${prose(doc, page, pageIndex)}\n`);
  return parts.join("\n");
}

function code(text: string): string {
  return `\`\`\`ts\n${text}\n\`\`\`\n`;
}

/** A doc comment as Markdown. */
function prose(doc: string, page: Page, pageIndex: PageIndex): string {
  return doc
    .replace(/\{@link ([\w.]+)\}/g, (_all, name: string) => pageIndex.link(name, page.name))
    .replace(
      /^@throws (\w+)/gm,
      (_all, name: string) => `\nThrows ${pageIndex.link(name, page.name)}`,
    )
    .replace(/^@returns /gm, "\nReturns ")
    .replace(/\n{3,}/g, "\n\n");
}

/** The schemas by their files, which are by API or record. */
function schemaTable(names: readonly ExportedName[]): string {
  const byFile = new Map<string, string[]>();
  for (const { file, name, kind } of names) {
    if (kind !== "constant") continue;
    const schemas = byFile.get(file);
    if (schemas === undefined) byFile.set(file, [name]);
    else schemas.push(name);
  }
  const rows = [...byFile]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([file, schemas]) => {
      const path = file.replace("src/common/protocol/", "").replace(/\.ts$/, "");
      return `| \`${path}\` | ${schemas.map((name) => `\`${name}\``).join(", ")} |`;
    });
  return ["| request or record | schemas |", "|---|---|", ...rows, ""].join("\n");
}
