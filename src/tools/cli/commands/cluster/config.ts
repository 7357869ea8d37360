import { ownSource } from "../../../changes/settings/present-settings.ts";
import { planSettings } from "../../../changes/settings/setting-change.ts";
import {
  listConfigResources,
  type ConfigChange,
  type ConfigResource,
} from "../../../../libraries/client/calls/configs.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { pushAll } from "../../../../common/core/lists.ts";
import { patternsArgument, type ArgumentSpec, type Options } from "../../command-line/command.ts";
import {
  undoOption,
  type ConnectionOptions,
  type UndoOptions,
} from "../../command-line/common-options.ts";
import { flag } from "../../command-line/option.ts";
import type { ClusterCall } from "../../connection/with-cluster.ts";
import { isForPeople, outputFormat, printItems, type Listing } from "../../output/listing.ts";
import type { Column } from "../../output/table.ts";
import { wrap } from "../../output/wrap.ts";
import { CONFIG_TYPES } from "../../parsing/choices.ts";
import { matching, notFound } from "../../parsing/name-patterns.ts";
import {
  configResource,
  configRows,
  configShape,
  configType,
  sourceText,
  withSettingHints,
  type ConfigRow,
  type ConfigTypeWord,
} from "../../resources/configs.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { queryCommand } from "../query-command.ts";
import { carryOutWithUndo } from "../undo.ts";
import { replannable } from "../../../changes/confirmation.ts";
import { settingChanges } from "../../../changes/input/settings.ts";

const typeArgument: ArgumentSpec = {
  name: "<type>",
  about: `${CONFIG_TYPES.join(", ")}`,
  completes: CONFIG_TYPES,
};

const nameArgument: ArgumentSpec = {
  name: "<name>",
  about: "topic, broker id (default: settings of all brokers), group, or metrics subscription",
  completes: "topics",
};

export const configDescribe = queryCommand({
  name: "config describe",
  about: "Show settings: value, where it is set, default, documentation",
  args: [typeArgument, { ...nameArgument, name: "[name]" }, patternsArgument("[setting...]")],
  options: {
    set: flag({ about: "only settings that differ from their defaults" }),
    doc: flag({ about: "include the documentation (json, ndjson and yaml always have it)" }),
  },
  examples: [
    ["moldau config describe topic orders", "all settings of a topic"],
    [
      "moldau config describe topic orders 'retention.*' --doc",
      "some settings, with their documentation",
    ],
    ["moldau config describe broker 1 --set", "changed settings of a broker"],
    ["moldau config describe broker default", "settings of all brokers"],
    ["moldau config describe topic", "changed settings of all topics"],
  ],
  shape: configShape,
  async run({
    terminal,
    args: [typeText = "", name, ...patterns],
    options,
    connect,
  }): Promise<ExitCode> {
    const type = configType(typeText);
    const cluster = await connect();
    if (name === undefined) return describeAll(terminal, options, cluster, type);
    const resource = configResource(type, name);
    return describeOne(terminal, options, cluster, { type, resource, patterns });
  },
});

export const brokerConfigs = queryCommand({
  name: "broker configs",
  about: "Show the settings of a broker",
  prefer: "config describe broker",
  args: [
    { name: "<id>", about: "id of the broker, or default", completes: "brokers" },
    patternsArgument("[setting...]"),
  ],
  options: {
    set: flag({ about: "only settings that differ from their defaults" }),
    doc: flag({ about: "include the documentation" }),
  },
  examples: [
    ["moldau broker configs 1 'log.*'", "settings of the log; change them with config set"],
  ],
  shape: configShape,
  run: (call) => configDescribe.run({ ...call, args: ["broker", ...call.args] }),
});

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
    { field: "type", programsOnly: true },
    { field: "name", programsOnly: !several },
    { field: "setting" },
    {
      field: "value",
      text: ({ value, sensitive }) => (sensitive ? "(secret)" : value),
      shrinks: true,
    },
    { field: "source", title: "set by", color: (row) => (isSet(row) ? "cyan" : "dim") },
    {
      field: "default",
      text: (row) => (isSet(row) && row.default !== null ? row.default || '""' : ""),
      color: () => "dim",
      shrinks: true,
    },
    { field: "kind", title: "type", wide: true },
    { field: "readOnly", title: "read only", wide: true },
    { field: "documentation", programsOnly: true },
    { field: "sensitive", programsOnly: true },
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

export const configSet = changeCommand({
  name: "config set",
  about: "Change settings; all others stay as they are",
  args: [
    typeArgument,
    nameArgument,
    {
      name: "<setting=value...>",
      about: "name=value; for lists, name+=value adds and name-=value removes",
      completes: "topic-configs",
    },
  ],
  options: undoOption,
  examples: [
    ["moldau config set topic orders retention.ms=1d", "keep records for a day"],
    ["moldau config set topic orders cleanup.policy+=compact", "add to a list"],
    ["moldau config set broker default log.cleaner.threads=2 --dry-run", "for all brokers"],
  ],
  run(call): Promise<ExitCode> {
    const [type = "", name = "", ...assignments] = call.args;
    return change(call, type, name, settingChanges(assignments, "the settings"));
  },
});

export const configUnset = changeCommand({
  name: "config unset",
  about: "Reset settings to their defaults",
  args: [
    typeArgument,
    nameArgument,
    { name: "<setting...>", about: "settings", completes: "topic-configs" },
  ],
  options: undoOption,
  examples: [["moldau config unset topic orders retention.ms", "back to the default"]],
  run(call): Promise<ExitCode> {
    const [type = "", name = "", ...settings] = call.args;
    const removals = settings.map((setting) => ({ name: setting, value: null }));
    return change(call, type, name, removals);
  },
});

async function change(
  { terminal, options, connect }: ClusterCall<UndoOptions & ConnectionOptions>,
  typeText: string,
  name: string,
  changes: readonly ConfigChange[],
): Promise<ExitCode> {
  const type = configType(typeText);
  const resource = configResource(type, name);
  const cluster = await connect();
  const plan = await replannable(() =>
    planSettings(cluster, [{ resource, changes }], {
      validates: options["dry-run"],
      skipsUnchanged: true,
    }),
  );
  const { present, readError } = plan.changes[0]!;
  if (readError !== undefined) throw readError;
  const asked = changes.map((setting) => setting.name);
  return carryOutWithUndo(
    terminal,
    options,
    cluster,
    await withSettingHints(plan, asked, () => present.keys()),
  );
}
