import { WRITE_LARGE_RECORDS } from "../../../../libraries/client/options/topic-limits.ts";
import type { RawRecord } from "../../../../libraries/client/producer/records/producer-record.ts";
import { Producer } from "../../../../libraries/client/producer/producer.ts";
import { returnDeadLetter } from "../../../changes/copies/dead-letter-return.ts";
import { RateLimit } from "../../../changes/copies/rate-limit.ts";
import { headersToWrite } from "../../../../libraries/client/topics/headers.ts";
import { RecordDecoder } from "../../../selection/record-decoder.ts";
import { hasConditions } from "../../../selection/selection.ts";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../command-line/command.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { conditionsOf, recordDecoderOf, type ConditionOptions } from "../../records/conditions.ts";
import { bothOf, choiceOf, type RecordChoice } from "../../records/record-choice.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { checkAhead, checkedRecords, Import, prepareImport } from "../../records/import.ts";
import { InputPosition, isPlainFile, recordRunsIn, type RecordRuns } from "../../records/input.ts";
import { parseLines } from "../../records/line-ranges.ts";
import type { PrintableRecord } from "../../records/printable.ts";
import { PLAIN_INPUT, type InputOptions } from "../../records/record-maker.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { producerOptions, type produceCommand } from "./produce.ts";
import { letterChoice } from "../../records/letter-filter.ts";
import { copyReaderWarnings } from "../../../changes/risks/copy-readers.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { difference, type Change } from "../../../changes/plan.ts";
import type { ConnectionOptions, ChangeOptions } from "../../command-line/common-options.ts";

/** The records of a file have no place in a topic yet. */
const PLACE_FIELDS: ReadonlySet<string> = new Set(["topic", "partition", "offset"]);

type AsInProduce = Pick<Options<typeof produceCommand>, "count" | "create" | "from-line" | "lines">;

/** The options of `moldau replay` that apply to a file. */
interface ImportOptions extends ConnectionOptions, ChangeOptions, ConditionOptions, AsInProduce {
  readonly cause: string | undefined;
  readonly rate: number | undefined;
  readonly compression: Options<typeof produceCommand>["compression"];
  readonly "keep-partitions": boolean;
  readonly "new-timestamps": boolean;
}

/** `moldau replay --from-file`: sends the records of a file of ndjson to a topic. */
export async function fromFile(
  terminal: Terminal,
  file: string,
  target: string,
  options: ImportOptions,
): Promise<ExitCode> {
  const input: InputOptions = {
    ...PLAIN_INPUT,
    format: "ndjson",
    keepPartitions: options["keep-partitions"],
    fromLine: options["from-line"],
    lines: parseLines(options.lines),
  };
  const count = options.count ?? Infinity;
  const position = new InputPosition();
  const choice = await fileChoiceOf(terminal, options, target);
  return withStop((stop) =>
    withCluster(terminal, options, async (cluster, properties) => {
      const hasNewTimes = options["new-timestamps"];
      const { check, retention } = await prepareImport(cluster, { target, hasNewTimes }, options);
      const to = { topic: target, partitions: cluster.knownTopic(target)?.partitions.length ?? 0 };
      const runsOf = (by: RecordChoice | undefined, at: InputPosition): RecordRuns =>
        selected(
          selected(recordRunsIn(terminal, [file], input, at), selectionOf(options, target, by)),
          (record) => (record.partition === undefined ? returnDeadLetter(record, to) : record),
        );
      const runs = runsOf(choice, position);
      await printWarnings(terminal, [
        ...(await copyReaderWarnings(cluster, { target })),
        ...retention.warnings,
      ]);
      if (options["dry-run"]) {
        let found = 0;
        for await (const record of checkedRecords({ runs, position, count }, check)) {
          found++;
          retention.preview(record);
        }
        retention.endPreview();
        await printWarnings(terminal, choice?.notes?.() ?? []);
        return printPlan(terminal, options, target, found);
      }
      const at = new InputPosition();
      const ahead = runsOf(await fileChoiceOf(terminal, options, target), at);
      if (file !== "-" && isPlainFile(file))
        await checkAhead(checkedRecords({ runs: ahead, position: at, count }, check), retention);
      const { transactionTimeoutMs: _timeout, ...how } = producerOptions(options, properties);
      const rate = new RateLimit(cluster.platform.clock, options.rate ?? Infinity);
      const importing = new Import({
        topic: target,
        position,
        count,
        check,
        given: input,
        before: () => rate.next(stop),
      });
      return carryOut(terminal, options, {
        changes: [changeOf(target, [])],
        apply: async () => {
          const producer = new Producer(cluster, { ...WRITE_LARGE_RECORDS, ...how });
          await importing.run(terminal, producer, runs, stop);
          await printWarnings(terminal, choice?.notes?.() ?? []);
          const differences = [difference("records", null, `+${importing.sent}`)];
          return [{ differences, error: importing.problem }];
        },
      });
    }),
  );
}

/** The change of a topic that gets copied records. */
export function changeOf(topic: string, differences: Change["differences"]): Change {
  return { kind: "topic", name: topic, action: "alter", differences };
}

/** Prints the number of records for `--dry-run`. */
export function printPlan(
  terminal: Terminal,
  options: ImportOptions,
  topic: string,
  count: number,
  note?: string,
): Promise<ExitCode> {
  const changes = [{ ...changeOf(topic, [difference("records", null, count)]), note }];
  return carryOut(terminal, options, { changes, apply: () => Promise.resolve([]) });
}

async function fileChoiceOf(
  terminal: Terminal,
  options: ImportOptions,
  target: string,
): Promise<RecordChoice | undefined> {
  const { pattern, ...conditions } = conditionsOf(options);
  const place = conditions.where?.find(({ field }) => PLACE_FIELDS.has(field.root));
  if (place !== undefined) {
    throw usageProblem(
      `--where cannot compare ${place.field.root} with --from-file`,
      "compare the key, the value, a header or the timestamp",
    );
  }
  // In a file, a pattern sees the stored bytes, so the advice to name a registry would not help.
  const inBytes = choiceOf({ pattern }, new RecordDecoder());
  const byPattern = inBytes && { ...inBytes, notes: () => [] };
  const byRest = hasConditions(conditions)
    ? choiceOf(conditions, await recordDecoderOf(terminal, options))
    : undefined;
  return bothOf(letterChoice({ cause: options.cause, target }), bothOf(byPattern, byRest));
}

/** Returns the record to send, or `undefined` to skip it. It returns a promise only while a schema is loaded. */
type Selection = (record: RawRecord) => RawRecord | undefined | Promise<RawRecord | undefined>;

function selectionOf(
  options: ImportOptions,
  topic: string,
  choice: RecordChoice | undefined,
): Selection {
  const takesAll = !hasConditions(conditionsOf(options)) && options.cause === undefined;
  const fresh = options["new-timestamps"];
  return (record) => {
    const isPlain = takesAll && record.headers === undefined;
    const match = isPlain || (choice?.matches(printableOf(record, topic)) ?? true);
    if (match === false) return undefined;
    const copy = fresh ? { ...record, timestamp: undefined } : record;
    return match === true ? copy : match.then((isTaken) => (isTaken ? copy : undefined));
  };
}

/** A run is cut where a schema is loaded. No record is read ahead, so the position in the file stays that of the last record. */
async function* selected(runs: RecordRuns, select: Selection): AsyncGenerator<Iterable<RawRecord>> {
  const waiting: Promise<RawRecord | undefined>[] = [];
  function* untilWaiting(records: Iterator<RawRecord>): Generator<RawRecord> {
    for (let next = records.next(); next.done !== true; next = records.next()) {
      const found = select(next.value);
      if (found instanceof Promise) return void waiting.push(found);
      if (found !== undefined) yield found;
    }
  }
  for await (const run of runs) {
    const records = run[Symbol.iterator]();
    yield untilWaiting(records);
    while (waiting.length > 0) {
      const found = await waiting.pop();
      if (found !== undefined) yield [found];
      yield untilWaiting(records);
    }
  }
}

/** The record in the form that filters expect. */
function printableOf(
  { key = null, value, headers, timestamp = -1 }: RawRecord,
  topic: string,
): PrintableRecord {
  const bytes = (field: Uint8Array | string | null): Buffer | null =>
    field === null ? null : Buffer.from(field);
  return {
    topic,
    partition: -1,
    offset: -1,
    timestamp,
    timestampType: "CreateTime",
    leaderEpoch: -1,
    key: bytes(key),
    value: bytes(value),
    headers: headersToWrite(headers).map((one) => ({
      key: String(one.key),
      value: bytes(one.value),
    })),
  };
}
