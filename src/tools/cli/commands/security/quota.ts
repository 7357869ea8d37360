import { entityWords, QUOTAS, quotaValues } from "../../../changes/input/quota.ts";
import { planQuotas, readQuotas } from "../../../changes/security/quota-change.ts";
import {
  describeClientQuotas,
  type ClientQuotas,
  type QuotaEntity,
} from "../../../../libraries/client/calls/quotas.ts";
import { bytesText } from "../../../../common/core/quantity-text.ts";
import type { ArgumentSpec } from "../../command-line/command.ts";
import { printItems, readByPeople } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { queryCommand } from "../query-command.ts";

type EntityType = keyof QuotaEntity;

const ENTITY_WORDS: Readonly<Record<string, EntityType>> = {
  user: "user",
  client: "client-id",
  "client-id": "client-id",
  ip: "ip",
};

/** Separates the entity, such as `user=ada client=app`, from the other arguments. */
function splitEntity(words: readonly string[]): {
  readonly entity: QuotaEntity;
  readonly rest: readonly string[];
} {
  const entity: Partial<Record<EntityType, string | null>> = {};
  const rest: string[] = [];
  for (const word of words) {
    const equals = word.indexOf("=");
    const type = equals < 0 ? undefined : ENTITY_WORDS[word.slice(0, equals)];
    if (type === undefined) rest.push(word);
    else entity[type] = word.slice(equals + 1) || null;
  }
  return { entity, rest };
}

const entityArgument: ArgumentSpec = {
  name: "<entity=name...>",
  about: "user=ada, client=app, both, or ip=10.0.0.1; without a name (user=) the default for all",
};

const quotaShape = shape("Quota", "the quotas of a user, client or address", {
  entity: field.map(
    field.text(""),
    "names by user, client-id or ip; an empty name is the default for all",
  ),
  quotas: field.map(field.number(""), "values by Kafka's names: bytes per second, percent, …"),
});

type QuotaRow = ItemOf<typeof quotaShape>;

export const quotaList = queryCommand({
  name: "quota list",
  about: "List the quotas of users, clients and addresses",
  args: [{ ...entityArgument, name: "[entity=name...]" }],
  options: {},
  examples: [
    ["moldau quota list", "all quotas"],
    ["moldau quota list user=ada", "the quotas of one user"],
  ],
  shape: quotaShape,
  async run({ terminal, args: words, options, connect }): Promise<ExitCode> {
    const { entity, rest } = splitEntity(words);
    if (rest[0] !== undefined) throw notAnEntity(rest[0]);
    const cluster = await connect();
    const found = await describeClientQuotas(cluster, entity);
    const isProgram = !readByPeople(terminal, options);
    const items = found.map(rowOf).sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
    await printItems<QuotaRow>(terminal, options, {
      items,
      id: ({ entity: of }) => wordsOf(of),
      empty: "There are no such quotas.",
      columns: [
        { title: "entity", of: ({ entity: of }) => wordsOf(of) },
        ...QUOTAS.filter((name) => isProgram || items.some(({ quotas }) => name in quotas)).map(
          (name) => ({
            title: name.replaceAll("_", " "),
            field: name,
            of: ({ quotas }: QuotaRow) => quotas[name],
            text: ({ quotas }: QuotaRow) => quotaText(name, quotas[name]),
            right: true,
          }),
        ),
      ],
    });
    return ExitCode.ok;
  },
});

function wordsOf(entity: QuotaRow["entity"]): string {
  return entityWords(entity).join(" ");
}

function quotaText(name: string, value: number | undefined): string | null {
  if (value === undefined) return null;
  if (name.endsWith("_byte_rate")) return `${bytesText(value)}/s`;
  return name === "request_percentage" ? `${value} %` : `${value}/s`;
}

function rowOf({ entity, quotas }: ClientQuotas): QuotaRow {
  const names = Object.entries(entity).map(([type, name]) => [type, name ?? ""]);
  return { entity: Object.fromEntries(names), quotas };
}

function notAnEntity(word: string): Error {
  return usageProblem(`"${word}" is not an entity`, "write user=ada, client=app or ip=10.0.0.1");
}

export const quotaSet = changeCommand({
  name: "quota set",
  about: "Set quotas of a user, a client or an address",
  args: [
    entityArgument,
    {
      name: "<quota=value...>",
      about:
        "producer_byte_rate, consumer_byte_rate (bytes per second, such as 10MiB), request_percentage, " +
        "controller_mutation_rate; for an ip connection_creation_rate",
    },
  ],
  options: {},
  examples: [
    ["moldau quota set user=ada producer_byte_rate=10MiB", "10 MiB per second for one user"],
    ["moldau quota set user= client=app request_percentage=50", "for a client, with any user"],
  ],
  async run({ terminal, args: words, options, connect }): Promise<ExitCode> {
    const { entity, rest } = splitEntity(words);
    if (Object.keys(entity).length === 0) throw notAnEntity(words[0] ?? "");
    const pairs = rest
      .map((word) => word.split(/=(.*)/s))
      .map(([name, value = ""]) => [name, value]);
    const quotas = quotaValues(Object.fromEntries(pairs), "The quotas");
    if (rest.length === 0) throw usageProblem("the quota is missing", `write ${QUOTAS[0]}=10MiB`);
    const plan = await planQuotas(
      await connect(),
      { entity, quotas },
      { validates: options["dry-run"] },
    );
    return carryOut(terminal, options, plan);
  },
});

export const quotaUnset = changeCommand({
  name: "quota unset",
  about: "Remove quotas",
  args: [entityArgument, { name: "[quota...]", about: "names of quotas (default: all)" }],
  options: {},
  examples: [["moldau quota unset user=ada", "all quotas of one user"]],
  async run({ terminal, args: words, options, connect }): Promise<ExitCode> {
    const { entity, rest } = splitEntity(words);
    if (Object.keys(entity).length === 0) throw notAnEntity(words[0] ?? "");
    const cluster = await connect();
    const names = rest.length === 0 ? Object.keys(await readQuotas(cluster, entity)) : rest;
    const quotas = quotaValues(Object.fromEntries(names.map((name) => [name, null])), "The quotas");
    const plan = await planQuotas(cluster, { entity, quotas }, { validates: options["dry-run"] });
    return carryOut(terminal, options, plan);
  },
});
