import { Consumer } from "../../../libraries/client/consumer/consumer.ts";
import { RateLimit } from "../../changes/copies/rate-limit.ts";
import { Producer } from "../../../libraries/client/producer/producer.ts";
import type { Random } from "../../../common/platform/random.ts";
import type { Options } from "../command-line/command.ts";
import { dryRunOption, type ConnectionOptions } from "../command-line/common-options.ts";
import { flag, pairs, pairsOf, text, whole, fileName } from "../command-line/option.ts";
import { refuseWith, warnWith, warnWithout } from "../command-line/flag-rules.ts";
import { withCluster } from "../connection/with-cluster.ts";
import { readText } from "../files/read-file.ts";
import { wholeName } from "../parsing/name-patterns.ts";
import { fetchingOf, sendingOf } from "../records/client-properties.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { withStop } from "../terminal/stop-signal.ts";
import { write } from "../terminal/terminal.ts";
import { commitPositions } from "../records/group-commits.ts";
import {
  commitsOffsets,
  connectionOptions,
  kafkaCommand,
  kafkaOptions,
  needed,
  warn,
  withoutEffect,
  formerConfig,
} from "./options.ts";

const MB = 1024 * 1024;
const REPORT_EVERY_MS = 5000;
/** The consumer stops when no record has arrived for this long. */
const IDLE_MS = 10_000;

/** Latencies in milliseconds, from sending a record to its acknowledgement. */
class Latencies {
  #count = 0;
  #sumMs = 0;
  #maxMs = 0;
  /** Number of records by whole milliseconds, which is the precision of the percentiles. */
  readonly #byMs = new Map<number, number>();

  add(ms: number): void {
    this.#count++;
    this.#sumMs += ms;
    this.#maxMs = Math.max(this.#maxMs, ms);
    const whole = Math.floor(ms);
    this.#byMs.set(whole, (this.#byMs.get(whole) ?? 0) + 1);
  }

  get count(): number {
    return this.#count;
  }

  /** `20000 records sent, 6821.3 records/sec (0.65 MB/sec), 411.9 ms avg latency, 1939.0 ms max latency`. */
  text(bytes: number, elapsedMs: number, digits: number): string {
    const seconds = Math.max(elapsedMs, 1) / 1000;
    const rate = (this.#count / seconds).toFixed(digits === 1 ? 1 : 6);
    const averageMs = this.#sumMs / Math.max(1, this.#count);
    return (
      `${this.#count} records sent, ${rate} records/sec (${(bytes / seconds / MB).toFixed(2)} MB/sec), ` +
      `${averageMs.toFixed(digits)} ms avg latency, ${this.#maxMs.toFixed(digits)} ms max latency`
    );
  }

  percentile(share: number): number {
    let left = Math.ceil(this.#count * share);
    for (const ms of [...this.#byMs.keys()].sort((a, b) => a - b)) {
      left -= this.#byMs.get(ms) ?? 0;
      if (left <= 0) return ms;
    }
    return 0;
  }
}

const RECORD_BYTES_MAX = 100 * 1024 * 1024;

const propertyOptions = {
  "command-property": pairs({ takes: "name=value", about: "a property of the client" }),
  "print-metrics": withoutEffect(),
  "reporting-interval": whole({
    takes: "ms",
    min: 1,
    about: "time between progress lines (default: 5000)",
  }),
};

const propertyArguments = [
  { name: "[name=value...]", about: "more properties of the client" },
] as const;

export const kafkaProducerPerfTest = kafkaCommand({
  name: "kafka-producer-perf-test",
  args: propertyArguments,
  options: {
    ...kafkaOptions,
    ...propertyOptions,
    topic: text({ takes: "name", about: "topic to write to", completes: "topics" }),
    "num-records": whole({ takes: "count", min: 1, about: "number of records" }),
    throughput: text({ takes: "rate", about: "maximum records per second; -1 for no limit" }),
    "record-size": whole({
      takes: "bytes",
      min: 1,
      max: RECORD_BYTES_MAX,
      about: "size of each record",
    }),
    "payload-file": fileName({ about: "send lines of this file, chosen at random" }),
    "payload-delimiter": text({ takes: "text", about: "text between records in the file" }),
    "payload-monotonic": flag({ about: "send increasing numbers" }),
    "producer-props": pairs({ takes: "name=value", about: "the old name of --command-property" }),
    "producer.config": formerConfig,
    ...dryRunOption,
  },
  rules: [warnWithout("--payload-delimiter", "--payload-file")],
  async run({ terminal, args, options }): Promise<ExitCode> {
    const { clock, random } = terminal.platform;
    const topic = needed(options, "topic");
    const count = needed(options, "num-records");
    const throughput = Number(needed(options, "throughput"));
    const payloads = payloadsOf(options, random);
    if (options["dry-run"]) return reportDryRun(terminal, [`send ${count} records to ${topic}`]);
    const everyMs = options["reporting-interval"] ?? REPORT_EVERY_MS;
    return withStop((stop) =>
      withCluster(terminal, connectionOf(options, args), async (cluster, properties) => {
        const { transactionTimeoutMs: _timeout, ...sending } = sendingOf(properties);
        if (properties.has("transactional.id"))
          await warn(
            terminal,
            "WARNING: transactional.id is ignored. This test uses no transactions.",
          );
        const producer = new Producer(cluster, { ...sending, createTopics: true });
        const rate = new RateLimit(clock, throughput > 0 ? throughput : Infinity);
        const total = new Latencies();
        const startedMs = clock.monotonicMs();
        let window = { latencies: new Latencies(), bytes: 0, startedMs };
        let bytes = 0;
        let failure: unknown;
        for (let index = 0; index < count && !stop.aborted && failure === undefined; index++) {
          const value = payloads(index);
          const sentMs = clock.monotonicMs();
          producer.send(topic, { value }).then(
            () => {
              const elapsedMs = clock.monotonicMs() - sentMs;
              total.add(elapsedMs);
              window.latencies.add(elapsedMs);
              window.bytes += value.length;
            },
            (thrown: unknown) => (failure ??= thrown),
          );
          bytes += value.length;
          if (sentMs - window.startedMs >= everyMs) {
            const { latencies, bytes: sent, startedMs: since } = window;
            window = { latencies: new Latencies(), bytes: 0, startedMs: sentMs };
            await write(terminal.stdout, `${latencies.text(sent, sentMs - since, 1)}.\n`);
          }
          await producer.ready();
          await rate.next(stop);
        }
        await producer.flush();
        await producer.close();
        if (failure !== undefined) throw failure;
        const at = (share: number): number => total.percentile(share);
        const percentiles = `${at(0.5)} ms 50th, ${at(0.95)} ms 95th, ${at(0.99)} ms 99th, ${at(0.999)} ms 99.9th`;
        const summary = total.text(bytes, clock.monotonicMs() - startedMs, 2);
        await write(terminal.stdout, `${summary}, ${percentiles}.\n`);
        return ExitCode.ok;
      }),
    );
  },
});

/** Creates the values of records: random letters, lines of a file, or numbers. */
function payloadsOf(
  options: Options<typeof kafkaProducerPerfTest>,
  random: Random,
): (index: number) => Buffer {
  const size = options["record-size"];
  const file = options["payload-file"];
  const isMonotonic = options["payload-monotonic"];
  if ([size !== undefined, file !== undefined, isMonotonic].filter(Boolean).length !== 1) {
    throw usageProblem("use one of --record-size, --payload-file and --payload-monotonic");
  }
  if (isMonotonic) return (index) => Buffer.from(String(index));
  if (file !== undefined) {
    const delimiter = options["payload-delimiter"]?.replaceAll("\\n", "\n") ?? "\n";
    const lines = readText(file)
      .split(delimiter)
      .filter((line) => line !== "")
      .map((line) => Buffer.from(line));
    if (lines.length === 0) throw usageProblem(`${file} has no records`);
    return () => lines[random.below(lines.length)] ?? Buffer.alloc(0);
  }
  const value = Buffer.from(random.bytes(size ?? 1).map((byte) => 65 + (byte % 26)));
  return () => value;
}

export const kafkaConsumerPerfTest = kafkaCommand({
  name: "kafka-consumer-perf-test",
  args: propertyArguments,
  options: {
    ...kafkaOptions,
    ...propertyOptions,
    topic: text({ takes: "name", about: "topic to read", completes: "topics" }),
    include: text({ takes: "regex", about: "topics that match a regular expression" }),
    "num-records": whole({ takes: "count", min: 1, about: "number of records" }),
    messages: whole({
      takes: "count",
      min: 1,
      about: "the old name of --num-records",
      hidden: true,
    }),
    group: text({ takes: "name", about: "group to read as (default: a new one)" }),
    "from-latest": flag({ about: "start at the end if the group has no committed offsets" }),
    timeout: whole({
      takes: "ms",
      min: 1,
      about: "stop when no record has arrived for this long (default: 10000)",
    }),
    "show-detailed-stats": flag({ about: "print a line per interval" }),
    "hide-header": flag({ about: "leave out the names of the columns" }),
    "fetch-size": withoutEffect("bytes"),
    "socket-buffer-size": withoutEffect("bytes"),
    "consumer.config": formerConfig,
    ...dryRunOption,
  },
  rules: [
    refuseWith("--topic", "--include", "remove one of them"),
    warnWith("--messages", "--num-records"),
    warnWithout("--reporting-interval", "--show-detailed-stats"),
  ],
  async run({ terminal, args, options }): Promise<ExitCode> {
    const { clock, random } = terminal.platform;
    const topic = options.include ?? needed(options, "topic");
    const count = options["num-records"] ?? needed(options, "messages");
    if (options["dry-run"])
      return reportDryRun(terminal, [`read ${count} records of ${topic} and commit their offsets`]);
    const idleMs = options.timeout ?? IDLE_MS;
    const everyMs = options["reporting-interval"] ?? REPORT_EVERY_MS;
    const isDetailed = options["show-detailed-stats"];
    if (!options["hide-header"]) {
      const columns = isDetailed ? ["time", "threadId"] : ["start.time", "end.time"];
      await write(terminal.stdout, `${[...columns, ...METRIC_COLUMNS].join(", ")}\n`);
    }
    return withStop((stop) =>
      withCluster(terminal, connectionOf(options, args), async (cluster, properties) => {
        const from = options["from-latest"] ? "latest" : "earliest";
        const consumer = new Consumer(
          cluster,
          topic === options.topic ? topic : wholeName(topic),
          {
            ...fetchingOf(properties, true),
            group: options.group ?? `perf-consumer-${random.bytes(4).readUInt32BE()}`,
            from,
            commit: commitsOffsets(properties) ? "processed" : "manual",
            signal: stop,
            onOutOfRange: from,
          },
          { rules: { mayNeverCommit: !commitsOffsets(properties) } },
        );
        const startedMs = clock.monotonicMs();
        const startedAt = clock.nowMs();
        await consumer.ready();
        const joinMs = clock.monotonicMs() - startedMs;
        const read = { records: 0, bytes: 0 };
        let window = { ...read, atMs: startedMs };
        const formatMetrics = (since: typeof window, nowMs: number): string =>
          formatMetricsOf(read, since, nowMs, since.atMs === startedMs ? joinMs : 0);
        let lastMs = clock.monotonicMs();
        while (read.records < count && clock.monotonicMs() - lastMs < idleMs && !stop.aborted) {
          const batch = await consumer.poll(100, { max: Math.min(2000, count - read.records) });
          for (const { key, value } of batch)
            read.bytes += (key?.length ?? 0) + (value?.length ?? 0);
          read.records += batch.length;
          const nowMs = clock.monotonicMs();
          if (batch.length > 0) lastMs = nowMs;
          if (isDetailed && nowMs - window.atMs >= everyMs) {
            await write(
              terminal.stdout,
              `${timeText(clock.nowMs())}, 0, ${formatMetrics(window, nowMs)}\n`,
            );
            window = { ...read, atMs: nowMs };
          }
        }
        if (read.records < count) {
          await warn(terminal, `WARNING: Exiting before consuming the expected number of records.`);
        }
        if (!isDetailed) {
          const whole = formatMetrics(
            { records: 0, bytes: 0, atMs: startedMs },
            clock.monotonicMs(),
          );
          const times = `${timeText(startedAt)}, ${timeText(clock.nowMs())}`;
          await write(terminal.stdout, `${times}, ${whole}\n`);
        }
        if (commitsOffsets(properties) && !stop.aborted) await commitPositions(consumer);
        await consumer.close();
        return ExitCode.ok;
      }),
    );
  },
});

const METRIC_COLUMNS = [
  "data.consumed.in.MB",
  "MB.sec",
  "data.consumed.in.nMsg",
  "nMsg.sec",
  "rebalance.time.ms",
  "fetch.time.ms",
  "fetch.MB.sec",
  "fetch.nMsg.sec",
] as const;

interface Read {
  readonly records: number;
  readonly bytes: number;
}

/** Formats the total that was read, and the rate since a time. */
function formatMetricsOf(
  read: Read,
  since: Read & { readonly atMs: number },
  nowMs: number,
  joinMs: number,
): string {
  const megabytes = (read.bytes - since.bytes) / MB;
  const records = read.records - since.records;
  const seconds = Math.max(1, nowMs - since.atMs) / 1000;
  const fetchMs = Math.max(1, Math.round(nowMs - since.atMs - joinMs));
  return [
    (read.bytes / MB).toFixed(4),
    (megabytes / seconds).toFixed(4),
    read.records,
    (records / seconds).toFixed(4),
    Math.round(joinMs),
    fetchMs,
    ((megabytes * 1000) / fetchMs).toFixed(4),
    ((records * 1000) / fetchMs).toFixed(4),
  ].join(", ");
}

/** Formats `2026-12-19 00:21:02:715` in local time. */
function timeText(ms: number): string {
  const at = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return at.toISOString().slice(0, 23).replace("T", " ").replace(".", ":");
}

/** Several properties can follow one flag: `--producer-props acks=1 linger.ms=5`. */
function connectionOf(
  options: Options<typeof kafkaConsumerPerfTest | typeof kafkaProducerPerfTest>,
  args: readonly string[],
): ConnectionOptions {
  const former = "producer-props" in options ? [options["producer-props"]] : [];
  const more = pairsOf(args, "command-property");
  return connectionOptions(options, ...former, options["command-property"], more);
}
