import {
  listConfigResources,
  type ConfigChange,
  type ConfigResource,
} from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { pushAll } from "../../../core/lists.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { ChangeOptions, ConnectionOptions } from "../../specs/common.ts";
import type { brokerConfigs } from "../../specs/cluster.ts";
import type { configDescribe, configSet, configUnset } from "../../specs/config.ts";
import {
  configResource,
  configRows,
  configType,
  sourceText,
  type ConfigTypeWord,
  withSettingHints,
} from "../../resources/configs.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { wrap } from "../../output/wrap.ts";
import { isForPeople, outputFormat, printItems, type Listing } from "../../output/listing.ts";
import type { Column } from "../../output/table.ts";
import { matching, notFound } from "../../parsing/name-patterns.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { ConfigRow } from "../../shapes/config.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { carryOutWithUndo } from "../undo.ts";
import { ownSource } from "../../../changes/settings/present-settings.ts";
import { planSettings } from "../../../changes/settings/setting-change.ts";

/** `moldau config describe`. */
export function runDescribe(
  terminal: Terminal,
  [typeText = "", name, ...patterns]: readonly string[],
  options: Options<typeof configDescribe>,
): Promise<ExitCode> {
  const type = configType(typeText);
  return withCluster(terminal, options, async (cluster) => {
    if (name === undefined) return describeAll(terminal, options, cluster, type);
    const resource = configResource(type, name);
    return describeOne(terminal, options, cluster, { type, resource, patterns });
  });
}

/** `moldau broker configs`. */
export function runBroker(
  terminal: Terminal,
  [id = "", ...patterns]: readonly string[],
  options: Options<typeof brokerConfigs>,
): Promise<ExitCode> {
  return runDescribe(terminal, ["broker", id, ...patterns], options);
}

interface Described {
  readonly type: ConfigTypeWord;
  readonly resource: ConfigResource;
  readonly patterns: readonly string[];
}

async function describeOne(
  terminal: Terminal,
  options: Options<typeof configDescribe>,
  cluster: Cluster,
  { type, resource, patterns }: Described,
): Promise<ExitCode> {
  const rows = await configRows(cluster, type, resource);
  const wanted = matching(rows, patterns, ({ setting }) => setting);
  const [pattern] = patterns;
  if (wanted.length === 0 && pattern !== undefined) {
    throw notFound(
      "setting",
      pattern,
      rows.map(({ setting }) => setting),
    );
  }
  const shown = options.set ? wanted.filter(isSet) : wanted;
  await printRows(terminal, options, shown, "All settings have their defaults.");
  return ExitCode.ok;
}

/** Shows the changed settings of all resources with one type. */
async function describeAll(
  terminal: Terminal,
  options: Options<typeof configDescribe>,
  cluster: Cluster,
  type: ConfigTypeWord,
): Promise<ExitCode> {
  const wireType = configResource(type, "0").type;
  const resources = await listConfigResources(cluster, [wireType]);
  const rows: ConfigRow[] = [];
  const sorted = [...resources].sort((a, b) => (a.name < b.name ? -1 : 1));
  for (const resource of sorted) pushAll(rows, await configRows(cluster, type, resource));
  if (type === "broker")
    pushAll(rows, await configRows(cluster, type, configResource(type, "default")));
  const own = new Set<string>([sourceText(ownSource(configResource(type, "0"))), "all brokers"]);
  const set = rows.filter(({ source }) => own.has(source));
  await printRows(terminal, options, set, `No ${type} has changed settings.`);
  return ExitCode.ok;
}

function isSet({ source }: ConfigRow): boolean {
  return source !== "default";
}

async function printRows(
  terminal: Terminal,
  options: Options<typeof configDescribe>,
  rows: readonly ConfigRow[],
  empty: string,
): Promise<void> {
  const names = new Set(rows.map(({ name }) => name));
  const listing: Listing<ConfigRow> = {
    items: rows,
    id: ({ setting }) => setting,
    empty,
    columns: columnsFor(names.size > 1),
  };
  const withDocs = options.doc && isForPeople(outputFormat(terminal, options));
  await printItems(
    terminal,
    options,
    listing,
    withDocs ? () => rows.map((row) => inWords(terminal, row)).join("\n") : undefined,
  );
}

function columnsFor(several: boolean): readonly Column<ConfigRow>[] {
  return [
    { title: "type", of: ({ type }) => type, programsOnly: true },
    { title: "name", of: ({ name }) => name, programsOnly: !several },
    { title: "setting", of: ({ setting }) => setting },
    {
      title: "value",
      of: ({ value }) => value,
      text: ({ value, sensitive }) => (sensitive ? "(secret)" : value),
      shrinks: true,
    },
    {
      title: "set by",
      field: "source",
      of: ({ source }) => source,
      color: (row) => (isSet(row) ? "cyan" : "dim"),
    },
    {
      title: "default",
      of: (row) => row.default,
      text: (row) => (isSet(row) && row.default !== null ? row.default || '""' : ""),
      color: () => "dim",
      shrinks: true,
    },
    { title: "type", field: "kind", of: ({ kind }) => kind, wide: true },
    { title: "read only", field: "readOnly", of: ({ readOnly }) => readOnly, wide: true },
    { title: "documentation", of: ({ documentation }) => documentation, programsOnly: true },
    { title: "sensitive", of: ({ sensitive }) => sensitive, programsOnly: true },
  ];
}

const DOC_WIDTH = 96;

/** A setting with its documentation. */
function inWords(terminal: Terminal, row: ConfigRow): string {
  const { bold, dim, cyan } = paintFor(terminal, terminal.stdout);
  const { setting, kind, documentation, readOnly, sensitive } = row;
  const value = sensitive ? "(secret)" : (row.value ?? "(none)");
  const facts = [
    kind,
    isSet(row) ? `set by ${row.source}` : "default",
    readOnly ? "read only" : "",
  ];
  const head = `${bold(setting)} = ${isSet(row) ? cyan(value) : value}`;
  const other = isSet(row) && row.default !== null ? `, default ${row.default || '""'}` : "";
  const text = (documentation ?? "").replace(/<[^>]+>/g, "").replace(/\s+/g, " ");
  const lines = wrap(text, DOC_WIDTH).map((line) => `    ${line}\n`);
  return `${head}  ${dim(`${facts.filter((fact) => fact !== "").join(", ")}${other}`)}\n${lines.join("")}`;
}

/** `moldau config set`. */
export function runSet(
  terminal: Terminal,
  [type = "", name = "", ...assignments]: readonly string[],
  options: Options<typeof configSet>,
): Promise<ExitCode> {
  return change(terminal, options, type, name, assignments.map(parseAssignment));
}

/** `moldau config unset`. */
export function runUnset(
  terminal: Terminal,
  [type = "", name = "", ...settings]: readonly string[],
  options: Options<typeof configUnset>,
): Promise<ExitCode> {
  return change(
    terminal,
    options,
    type,
    name,
    settings.map((setting) => ({ name: setting, value: null })),
  );
}

/** Parses `name=value`, `name+=value` or `name-=value`. */
export function parseAssignment(text: string): ConfigChange {
  const match = /^([^=+\s]+?)([+-]?)=([^]*)$/.exec(text);
  if (match === null) {
    throw usageProblem(
      `"${text}" is not an assignment`,
      "write name=value, name+=value or name-=value",
    );
  }
  const [, name = "", sign, value = ""] = match;
  const operation = sign === "+" ? "append" : sign === "-" ? "subtract" : "set";
  return { name, value, operation };
}

function change(
  terminal: Terminal,
  options: ChangeOptions & ConnectionOptions,
  typeText: string,
  name: string,
  changes: readonly ConfigChange[],
): Promise<ExitCode> {
  const type = configType(typeText);
  const resource = configResource(type, name);
  return withCluster(terminal, options, async (cluster) => {
    const plan = await planSettings(cluster, [{ resource, changes }], {
      validates: options["dry-run"],
      skipsUnchanged: true,
    });
    const { present, readError } = plan.changes[0]!;
    if (readError !== undefined) throw readError;
    const asked = changes.map((setting) => setting.name);
    return carryOutWithUndo(
      terminal,
      options,
      cluster,
      await withSettingHints(plan, asked, () => present.keys()),
    );
  });
}
