/** No digit of a number is lost: in the groups and sums of a count, in outputs, and in inputs. */
import { jsonLines } from "../cli/moldau.fixture.ts";
import type { AwkwardCluster } from "./awkward-cluster.fixture.ts";
import { exact, query } from "./expected.fixture.ts";
import { differences } from "./judge.fixture.ts";
import type { Row, Rows } from "./question.fixture.ts";
import { json, send } from "./routes.fixture.ts";

type Group = Readonly<Record<string, unknown>>;
type Count = (cluster: AwkwardCluster, topic: string, by: string, sum: string) => Promise<Group[]>;
type Print = (cluster: AwkwardCluster, topic: string) => Promise<string>;

/** The topic, the field of the groups, and the field of the sums. */
const COUNTS = [
  ["amounts", "paid", "amount"],
  ["amounts", "id", "text"],
  ["amounts", "amount", "id"],
  ["avro", "state", "amount"],
  ["avro", "serial", "serial"],
  ["outbox", "region", "total"],
  ["compacted", "region", "n"],
] as const;

/** The fields with more digits than a double has. */
const LONG_FIELDS = { amounts: ["amount", "id"], avro: ["amount", "serial"] };

function countRows(count: Count): Row[] {
  return COUNTS.map(([topic, by, sum]) => ({
    name: `${topic} by ${by} with the sum of ${sum}`,
    async check(cluster) {
      cluster.usesRegistry = topic === "avro";
      const right = query<{ line: string }>(
        `SELECT trim(value -> '${by}', '"') || ' ' || count(*) || ' ' || exact_sum(value -> '${sum}') AS line
         FROM records WHERE topic = ? AND state = 'committed' GROUP BY value -> '${by}'`,
        topic,
      );
      const groups = await count(cluster, topic, `value.${by}`, `value.${sum}`);
      return differences(
        groups.map((one) => [one["value"], one["count"], exact(one["sum"])].join(" ")),
        right.map(({ line }) => line),
      );
    },
  }));
}

function lostDigits(topic: keyof typeof LONG_FIELDS, text: string): string | undefined {
  const lost = LONG_FIELDS[topic]
    .flatMap((field) =>
      query<{ digits: string }>(
        `SELECT trim(value -> '${field}', '"') AS digits FROM records WHERE topic = ?`,
        topic,
      ).map(({ digits }) => ({ field, digits })),
    )
    .filter(({ field, digits }) => !new RegExp(`${field}\\W+?${digits}(?![\\d.])`).test(text));
  const names = lost.map(({ digits }) => digits).join(", ");
  return lost.length === 0 ? undefined : `loses digits of ${names}: ${text}`;
}

function printRows(prints: Readonly<Record<string, Print>>): Row[] {
  return Object.entries(prints).flatMap(([name, print]) =>
    (["amounts", "avro"] as const).map((topic) => ({
      name: `${topic} ${name}`,
      async check(cluster: AwkwardCluster) {
        cluster.usesRegistry = topic === "avro";
        return lostDigits(topic, await print(cluster, topic));
      },
    })),
  );
}

function printed(...args: string[]): Print {
  const [command = "", ...flags] = args;
  return async (cluster, topic) => (await cluster.moldau([command, topic, ...flags])).stdout;
}

function fetched(route: string): Print {
  return (cluster, topic) => send(cluster, `/api/topics/${topic}/${route}`);
}

/** Gives the recorded values to a front end that writes, and looks at the stored bytes. */
function inputRow(
  name: string,
  write: (cluster: AwkwardCluster, topic: string, values: string[]) => Promise<unknown>,
): Row {
  return {
    name,
    async check(cluster) {
      const values = query<{ value: string }>("SELECT value FROM records WHERE topic = 'amounts'");
      const topic = await cluster.emptyLike("amounts");
      await write(
        cluster,
        topic,
        values.map(({ value }) => value),
      );
      const stored = await cluster.kit.broker.topic(topic).records();
      await cluster.kit.kafka.admin.deleteTopic(topic);
      return lostDigits("amounts", stored.map(({ value }) => String(value)).join("\n"));
    },
  };
}

const asLines = (values: string[]): string => values.map((it) => `{"value":${it}}\n`).join("");

/** The keys of Java's serializers are shown as the numbers that they are. */
function keyRows(keysOf: (cluster: AwkwardCluster, topic: string) => Promise<unknown[]>): Row[] {
  return ["long-keys", "int-keys", "double-keys"].map((topic) => ({
    name: topic,
    async check(cluster) {
      const right = query<{ key: string }>(
        "SELECT DISTINCT key FROM records WHERE topic = ?",
        topic,
      );
      const shown = new Set((await keysOf(cluster, topic)).map(String));
      return differences(
        [...shown],
        right.map(({ key }) => key),
      );
    },
  }));
}

export const NUMBERS: readonly Rows[] = [
  {
    name: "count --by key",
    covers: [],
    rows: keyRows(async (cluster, topic) => {
      const { stdout } = await cluster.moldau(["count", topic, "--by=key", "-o", "ndjson"]);
      return jsonLines(stdout).map(({ value }) => value);
    }),
  },
  {
    name: "count --by --sum",
    covers: ["count"],
    rows: countRows(async (cluster, topic, by, sum) => {
      const args = ["count", topic, "--by", by, "--sum", sum, "-o", "ndjson"];
      return jsonLines((await cluster.moldau(args)).stdout);
    }),
  },
  {
    name: "the console's count with groups and sums",
    covers: ["GET /api/topics/:name/count"],
    rows: countRows(async (cluster, topic, by, sum) => {
      const path = `/api/topics/${topic}/count?by=${by}&sum=${sum}`;
      return (await json<{ rows: Group[] }>(cluster, path)).rows;
    }),
  },
  {
    name: "the output of numbers",
    covers: [],
    rows: [
      ...printRows({
        "consume -o ndjson": printed("consume", "-e", "-o", "ndjson"),
        "consume -o json": printed("consume", "-e", "-o", "json"),
        "consume -o csv": printed("consume", "-e", "-o", "csv"),
        "consume -t %v": printed("consume", "-e", "-t", "%v"),
        "the console's list": fetched("messages"),
        "the download": fetched("messages.ndjson"),
        "the download as CSV": fetched("messages.csv"),
      }),
      ...["ndjson", "json", "csv"].map((format) => ({
        name: `amounts consume -d value=json -o ${format}`,
        check: async (cluster: AwkwardCluster) =>
          lostDigits(
            "amounts",
            await printed("consume", "-e", "-d", "value=json", "-o", format)(cluster, "amounts"),
          ),
      })),
      ...["messages", "messages.csv"].map((route) => ({
        name: `amounts in a column of ${route}`,
        async check(cluster: AwkwardCluster) {
          const text = await fetched(`${route}?columns=value.amount`)(cluster, "amounts");
          const cells = text.match(/(?<="fields":\[")[^"]*|(?<=,"?)[\d.]+(?="?[,\r])/g) ?? [];
          const right = query<{ digits: string }>(
            "SELECT value -> 'amount' AS digits FROM records WHERE topic = 'amounts'",
          );
          const lost = right.filter(({ digits }) => !cells.some((cell) => cell === digits));
          return lost.length === 0 ? undefined : `loses digits of ${lost[0]?.digits}: ${text}`;
        },
      })),
    ],
  },
  {
    name: "the input of numbers",
    covers: [],
    rows: [
      inputRow("produce -f ndjson", (cluster, topic, values) =>
        cluster.moldau(["produce", topic, "-f", "ndjson"], asLines(values)),
      ),
      inputRow("produce", (cluster, topic, values) =>
        cluster.moldau(["produce", topic], values.join("\n")),
      ),
      inputRow("replay --from-file", (cluster, topic, values) =>
        cluster.moldau(["replay", "--from-file", cluster.fileWith(asLines(values)), topic, "-y"]),
      ),
      inputRow("the console", async (cluster, topic, values) => {
        for (const value of values)
          await send(cluster, `/api/topics/${topic}/messages`, { key: null, value });
      }),
    ],
  },
];
