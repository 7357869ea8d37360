import type { Obstacle } from "../capture-error.ts";
import type { CaptureSettings } from "../capture-options.ts";
import type { AnyTable } from "../table.ts";
import { publishingSql, type PublicationFacts, type TableFacts } from "./catalog.ts";

/** What keeps these tables from being captured. The checks precede the publication, because without a key it would make updates fail. */
export function tableObstacles(
  settings: CaptureSettings,
  found: ReadonlyMap<string, TableFacts>,
  publication: PublicationFacts,
): (Obstacle | false)[] {
  const tables = [...found.values()].filter(({ isPlain }) => isPlain);
  const repeated = tables.find(({ id }, at) => tables.findIndex((one) => one.id === id) < at);
  return [
    ...settings.tables.flatMap((declared) =>
      obstaclesOf(declared, found.get(declared.name), publication.role),
    ),
    repeated !== undefined && {
      message: `the table ${repeated.sqlName} is listed twice`,
      advice: "List it once, or give the second topic a capture with another name.",
    },
    publicationObstacle(settings, tables, publication),
  ];
}

function obstaclesOf(
  { table }: AnyTable,
  facts: TableFacts | undefined,
  role: string,
): (Obstacle | false)[] {
  if (facts === undefined) {
    const name = table.schema === undefined ? table.name : `${table.schema}.${table.name}`;
    const advice = "Create the table first, or correct the list. Names are case-sensitive.";
    return [{ message: `there is no table ${name}`, advice }];
  }
  const { sqlName, key, parts, columns } = facts;
  if (!facts.isPlain) {
    const message = `${sqlName} is a view, a partition or a parent of inheritance`;
    return [{ message, advice: "List an ordinary or a partitioned table." }];
  }
  const wrongColumns = (names: readonly string[], fault: string, advice: string): Obstacle[] =>
    names.map((name) => ({
      message: `the column ${name} of ${sqlName} ${fault}`,
      advice,
    }));
  const missing = table.columns.filter((name) => !columns.some((one) => one.name === name));
  const generated = columns.filter(({ isGenerated }) => isGenerated).map(({ name }) => name);
  const unlisted = key?.filter((name) => !table.columns.includes(name)) ?? [];
  return [
    key === null && {
      message: `${sqlName} has no primary key, or a deferrable one`,
      advice: `Give it one, as with ALTER TABLE ${sqlName} ADD PRIMARY KEY (id).`,
    },
    ...wrongColumns(missing, "does not exist", "Correct the list of columns."),
    ...wrongColumns(generated, "is generated", "Leave generated columns out."),
    ...wrongColumns(
      unlisted,
      "belongs to the key, but is not listed",
      "List all columns of the key.",
    ),
    ...parts.flatMap((part) => [
      !part.isLogged && {
        message: `${sqlName} is unlogged`,
        sql: `ALTER TABLE ${part.sqlName} SET LOGGED`,
      },
      !part.logsKey && {
        message: `the replica identity of ${sqlName} is neither default nor full`,
        sql: `ALTER TABLE ${part.sqlName} REPLICA IDENTITY DEFAULT`,
      },
    ]),
    !facts.hasSchemaUsage && {
      message: `the role ${role} may not use the schema ${facts.sqlSchema}`,
      sql: `GRANT USAGE ON SCHEMA ${facts.sqlSchema} TO ${role}`,
    },
    columns.some(({ isReadable }) => !isReadable) && {
      message: `the role ${role} may not read ${sqlName}`,
      sql: `GRANT SELECT (${columns.map((one) => one.sqlName).join(", ")}) ON ${sqlName} TO ${role}`,
    },
    facts.hidesRows && {
      message: `row security hides rows of ${sqlName} from the role ${role}`,
      sql: `ALTER ROLE ${role} BYPASSRLS`,
    },
  ];
}

function publicationObstacle(
  settings: CaptureSettings,
  tables: readonly TableFacts[],
  { id, isUsable, mayChange, role }: PublicationFacts,
): Obstacle | false {
  const { slot } = settings;
  // The printed statement must not publish a table without a key.
  const keyed = tables.filter(({ key }) => key !== null);
  if (!isUsable || tables.some(({ isFiltered }) => isFiltered))
    return {
      message: `the publication ${slot} has filters, or other options than a capture needs`,
      sql: [`DROP PUBLICATION ${slot}`]
        .concat(keyed.length > 0 ? publishingSql(settings, keyed, true) : [])
        .join(";\n"),
    };
  const missing = keyed.filter(({ membership }) => membership === null);
  if (missing.length === 0 || (mayChange && missing.every(({ isOwn }) => isOwn))) return false;
  return {
    message: `the role ${role} may not add tables to the publication ${slot}`,
    sql: publishingSql(settings, missing, id === null),
  };
}
