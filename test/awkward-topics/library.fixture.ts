/** The functions of the library and of the test kit. */
import { inspect } from "node:util";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { MoldauError } from "../../src/common/core/errors.ts";
import { selectRecords } from "../../src/index.ts";
import { Kafka as KafkaJs } from "../../src/libraries/kafkajs/kafka.ts";
import type { AwkwardCluster } from "./awkward-cluster.fixture.ts";
import { isInLog, logsOf } from "./expected.fixture.ts";
import {
  canBeCopied,
  hasStart,
  placeOf,
  RANGES,
  spell,
  type Answer,
  type FrontEnd,
  type Position,
  type Question,
} from "./question.fixture.ts";

/** How long a loop without an end gets for its records. */
const WAIT_MS = 3000;
const SHARE_WAIT_MS = 15_000;
const JOIN_MS = 2000;

type Call = (
  kafka: Kafka,
  question: Question,
  cluster: AwkwardCluster,
) => Promise<Omit<Answer, "said"> & { readonly warnings?: readonly string[] | undefined }>;

/** A client of its own for each call, whose warnings and errors are what it says. */
export function withClient(call: Call): FrontEnd["ask"] {
  return async (cluster, question) => {
    const said: string[] = [];
    const say = (message: string, fields?: object) =>
      void said.push(message, inspect(fields ?? ""));
    const logger = { error: say, warn: say, info() {}, debug() {} };
    const { broker, serving } = cluster.kit;
    const platform = { ...broker.platform("library"), registryHttp: serving.platform.http };
    const kafka = await cluster.kit.connect("library", { logger, platform });
    cluster.signal.addEventListener("abort", () => kafka.cluster.close());
    try {
      const { warnings = [], ...answer } = await call(kafka, question, cluster);
      return { ...answer, said: [...said, ...warnings].join(" ") };
    } catch (thrown) {
      if (!(thrown instanceof MoldauError)) throw thrown;
      return { isRefused: true, said: thrown.message };
    }
  };
}

function written(position: Position) {
  return spell<{ offset: number } | { time: number } | { last: number }>(position, {
    offset: (offset) => ({ offset }),
    time: (time) => ({ time }),
    last: (last) => ({ last }),
  });
}

function readingOf({ from, partition, uncommitted }: Question) {
  return {
    from: from ? written(from) : "earliest",
    isolation: uncommitted ? "read_uncommitted" : "read_committed",
    ...(partition !== undefined && { partitions: [partition] }),
  } as const;
}

function choiceOf(question: Question, { registry }: AwkwardCluster) {
  const { key, text, where } = question;
  return { ...readingOf(question), registry, key, text, where };
}

async function placesIn(records: AsyncIterable<object>): Promise<{ records: string[] }> {
  const places: string[] = [];
  for await (const record of records) places.push(placeOf(record));
  return { records: places };
}

function partitionsIn(question: Question) {
  const { topic, partition } = question;
  const all = logsOf(question).map((log) => ({ topic, partition: log.partition }));
  return partition === undefined ? all : [{ topic, partition }];
}

/** Throws the first error, as a program would. */
function valuesOf<T>(outcomes: readonly { partition: number; value?: T; error?: unknown }[]) {
  const failed = outcomes.find(({ error }) => error !== undefined);
  if (failed !== undefined) throw failed.error as Error;
  return outcomes.map(({ partition, value }) => [partition, value!] as const);
}

const asNumber = (position: Position): number => spell(position, { offset: Number, time: Number });

export const LIBRARY: readonly FrontEnd[] = [
  {
    name: "selectRecords",
    covers: ["selectRecords"],
    takes: `${RANGES} partition uncommitted key text where`,
    meaning: "selects",
    ask: withClient((kafka, question, cluster) => {
      const until = question.until ? written(question.until) : "latest";
      return placesIn(
        selectRecords(kafka, question.topic, { ...choiceOf(question, cluster), until }),
      );
    }),
  },
  {
    name: "selectRecords without an end",
    isVariant: true,
    covers: ["selectRecords"],
    takes: "from.offset from.minute from.last partition uncommitted key text where",
    // A short wait for a leader is no failure.
    accepts: canBeCopied,
    meaning: "selects",
    isConsumer: true,
    ask: withClient((kafka, question, cluster) => {
      const stop = new AbortController();
      cluster.kit.clock.setTimer(WAIT_MS, () => stop.abort());
      const options = { ...choiceOf(question, cluster), signal: stop.signal };
      return placesIn(selectRecords(kafka, question.topic, { ...options, until: "never" }));
    }),
  },
  {
    name: "kafka.consume",
    findsOnlyStableTimes: true,
    covers: ["consume()"],
    takes: "from.offset from.minute partition uncommitted",
    // An offset outside the log is an error by default, and a consumer waits for a leader as Kafka's does.
    accepts: (question) => isInLog(question) && canBeCopied(question),
    meaning: "starts",
    ask: withClient((kafka, question) =>
      placesIn(kafka.consume(question.topic, { ...readingOf(question), until: "end" })),
    ),
  },
  {
    name: "kafka.consume in a group",
    findsOnlyStableTimes: true,
    isVariant: true,
    covers: ["consume()"],
    takes: "from.offset from.minute uncommitted",
    accepts: (question) => isInLog(question) && canBeCopied(question),
    meaning: "starts",
    ask: withClient((kafka, question, cluster) => {
      const options = { ...readingOf(question), group: cluster.newName() };
      return placesIn(kafka.consume(question.topic, { ...options, until: "end" }));
    }),
  },
  {
    name: "kafka.worker",
    isVariant: true,
    isConsumer: true,
    covers: ["worker()"],
    takes: "from.offset from.minute",
    accepts: (question) => isInLog(question) && canBeCopied(question),
    meaning: "starts",
    ask: withClient(async (kafka, question, cluster) => {
      const records: string[] = [];
      const options = { group: cluster.newName(), from: readingOf(question).from };
      const worker = kafka.worker(
        question.topic,
        options,
        (one) => void records.push(placeOf(one)),
      );
      await cluster.kit.broker.clock.advance(WAIT_MS);
      await worker.close();
      return { records };
    }),
  },
  {
    name: "kafka.share",
    isVariant: true,
    covers: ["share()"],
    takes: "from.minute",
    accepts: canBeCopied,
    meaning: "starts",
    isConsumer: true,
    ask: withClient(async (kafka, { topic, from }, cluster) => {
      const { clock, broker } = cluster.kit;
      // The broker subtracts the duration when the group has joined, and the time must still be before the record.
      const durationMs = from && Math.ceil(clock.nowMs() - asNumber(from)) + JOIN_MS;
      const start = durationMs === undefined ? ("earliest" as const) : { durationMs };
      const jobs = kafka.share(topic, { group: cluster.newName(), from: start, deadLetter: false });
      const taking = placesIn(jobs);
      await broker.clock.advance(SHARE_WAIT_MS);
      await jobs.close();
      return await taking;
    }),
  },
  {
    name: "fetchTopicOffsetsByTimestamp of moldau/kafkajs",
    isVariant: true,
    covers: [],
    takes: "from.minute",
    accepts: (question) => hasStart(question) && canBeCopied(question),
    meaning: "locates",
    // The admin of kafkajs asks with read_committed.
    isConsumer: true,
    async ask({ kit }, { topic, from }) {
      const admin = new KafkaJs(
        { brokers: kit.bootstrap.split(",") },
        kit.broker.platform(),
      ).admin();
      await admin.connect();
      const found = await admin.fetchTopicOffsetsByTimestamp(topic, asNumber(from!));
      await admin.disconnect();
      return {
        offsets: new Map(found.map((one) => [one.partition, Number(one.offset)])),
        said: "",
      };
    },
  },
  {
    name: "consumer.seekToTime",
    covers: ["seekToTime()"],
    takes: "from.minute partition",
    accepts: (question) => hasStart(question) && canBeCopied(question),
    meaning: "locates",
    ask: withClient(async (kafka, question) => {
      const options = { ...readingOf(question), isolation: "read_uncommitted" } as const;
      const consumer = kafka.consume(question.topic, { ...options, from: "earliest" });
      const found = await consumer.seekToTime(asNumber(question.from!));
      return { offsets: new Map(found.map(({ partition, offset }) => [partition, offset])) };
    }),
  },
  {
    name: "admin.listOffsets",
    covers: ["listOffsets()"],
    takes: "from.minute partition",
    meaning: "locates",
    ask: withClient(async ({ admin }, question) => {
      const at = question.from ? { timestamp: asNumber(question.from) } : ("earliest" as const);
      const found = await admin.listOffsets(partitionsIn(question).map((one) => ({ ...one, at })));
      return { offsets: new Map(valuesOf(found).map(([of, { offset }]) => [of, offset])) };
    }),
  },
  {
    name: "admin.resetGroupOffsets",
    covers: ["resetGroupOffsets()"],
    takes: "from.offset from.minute",
    meaning: "locates",
    ask: withClient(async ({ admin }, { topic, from }, cluster) => {
      const group = cluster.newName();
      const to = from ? written(from) : "earliest";
      if (typeof to === "string" || !("last" in to))
        await admin.resetGroupOffsets(group, to, { topics: [topic] });
      return { offsets: await cluster.commitsOf(group) };
    }),
  },
  {
    name: "admin.deleteRecords",
    covers: ["deleteRecords()"],
    takes: "from.offset partition",
    accepts: (question) => hasStart(question) && isInLog(question) && canBeCopied(question),
    meaning: "deletes",
    ask: withClient(({ admin }, question, cluster) =>
      cluster.withCopy(question.topic, async (topic) => {
        const before = asNumber(question.from!);
        const all = partitionsIn(question).map(({ partition }) => ({ topic, partition, before }));
        valuesOf(await admin.deleteRecords(all));
        return { offsets: await cluster.firstOffsets(topic) };
      }),
    ),
  },
  {
    name: "the test kit's records()",
    isConsumer: true,
    covers: ["records()"],
    takes: "",
    meaning: "selects",
    ask: withClient(async (_kafka, { topic }, { kit }) => ({
      records: (await kit.broker.topic(topic).records()).map(placeOf),
    })),
  },
];
