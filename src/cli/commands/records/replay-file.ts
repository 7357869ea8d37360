import { WRITE_LARGE_RECORDS } from "../../../client/options/topic-limits.ts";
import type { RawRecord } from "../../../client/producer/records/producer-record.ts";
import { Producer } from "../../../client/producer/producer.ts";
import { returnDeadLetter } from "../../../client/producer/copying/dead-letter-return.ts";
import { RateLimit } from "../../../client/producer/copying/rate-limit.ts";
import { headersToWrite } from "../../../client/topics/headers.ts";
import { carryOut } from "../change-plan.ts";
import type { Options } from "../../command-line/command.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { filterOf, isFiltered, type FilterOptions } from "../../records/filter.ts";
import { checkedRecords, Import, nothingWritten, prepareTopic } from "../../records/import.ts";
import { checkFiles, InputPosition, recordRunsIn, type RecordRuns } from "../../records/input.ts";
import type { PrintableRecord } from "../../records/printable.ts";
import { PLAIN_INPUT, type InputOptions } from "../../records/record-maker.ts";
import { withStop } from "../../terminal/stop-signal.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { producerOptions, type produceCommand } from "./produce.ts";
import { withLetterFilter } from "../../records/letter-filter.ts";
import { copyReaderWarnings } from "../../../changes/risks/copy-readers.ts";
import { ExpiringRecords } from "../../../changes/risks/copy-risks.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { difference, type Change, type Outcome } from "../../../changes/plan.ts";
import type { ConnectionOptions, ChangeOptions } from "../../command-line/common-options.ts";

/** The options of `moldau replay` that apply to a file. */
interface ImportOptions extends ConnectionOptions, ChangeOptions, FilterOptions {
  readonly cause: string | undefined;
  readonly count: number | undefined;
  readonly rate: number | undefined;
  readonly create: boolean;
  readonly compression: Options<typeof produceCommand>["compression"];
  readonly "from-line": number | undefined;
  readonly "keep-partitions": boolean;
  readonly "new-timestamps": boolean;
}

/** `moldau replay --from-file`: sends the records of a file of ndjson to a topic. */
export function fromFile(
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
  };
  const count = options.count ?? Infinity;
  const position = new InputPosition();
  const runs = selected(
    recordRunsIn(terminal, [file], input, position),
    selectionOf(options, target),
  );
  return withStop((stop) =>
    withCluster(terminal, options, async (cluster, properties) => {
      const check = await prepareTopic(cluster, target, options);
      const expiring = await ExpiringRecords.of(cluster, target);
      await printWarnings(terminal, await copyReaderWarnings(cluster, { target }));
      if (options["dry-run"]) {
        let found = 0;
        for await (const record of checkedRecords({ runs, position, count }, check)) {
          found++;
          expiring.add(record);
        }
        await printWarnings(terminal, expiring.warnings());
        return printPlan(terminal, options, target, found);
      }
      await checkFiles([file], input, { count, check }).catch((thrown: unknown) => {
        throw nothingWritten(thrown);
      });
      const { transactionTimeoutMs: _timeout, ...how } = producerOptions(options, properties);
      const perSecond = options.rate ?? Infinity;
      const rate = new RateLimit(cluster.platform.clock, perSecond);
      const importing = new Import({
        topic: target,
        position,
        count,
        check,
        howToContinue: (line) => `continue with line ${line}: --from-line ${line}`,
        before(record) {
          expiring.add(record);
          return rate.next(stop);
        },
      });
      return carryOut(terminal, options, {
        changes: [changeOf(target, [])],
        apply: async () => {
          const producer = new Producer(cluster, { ...WRITE_LARGE_RECORDS, ...how });
          const to = {
            topic: target,
            partitions: cluster.knownTopic(target)?.partitions.length ?? 0,
          };
          const placed = selected(runs, (record) =>
            record.partition === undefined ? returnDeadLetter(record, to) : record,
          );
          await importing.run(terminal, producer, placed, stop);
          await printWarnings(terminal, expiring.warnings());
          return [outcomeOf(importing)];
        },
      });
    }),
  );
}

function outcomeOf({ sent, stopped, problems }: Import): Outcome {
  const [failed] = problems.values();
  const error = stopped ?? failed;
  const differences = [difference("records", null, `+${sent}`)];
  return error === undefined ? { differences } : { differences, error };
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
): Promise<ExitCode> {
  const changes = [changeOf(topic, [difference("records", null, count)])];
  return carryOut(terminal, options, { changes, apply: () => Promise.resolve([]) });
}

/** Returns the record to send, or `undefined` to skip it. */
type Selection = (record: RawRecord) => RawRecord | undefined;

function selectionOf(options: ImportOptions, target: string): Selection {
  const matches = withLetterFilter(filterOf(options), { cause: options.cause, target });
  const takesAll = !isFiltered(options) && options.cause === undefined;
  const fresh = options["new-timestamps"];
  return (record) => {
    const isPlain = takesAll && record.headers === undefined;
    if (!isPlain && !matches(printableOf(record))) return undefined;
    return fresh ? { ...record, timestamp: undefined } : record;
  };
}

async function* selected(runs: RecordRuns, select: Selection): AsyncGenerator<Iterable<RawRecord>> {
  for await (const run of runs) yield selectedOf(run, select);
}

function* selectedOf(run: Iterable<RawRecord>, select: Selection): Generator<RawRecord> {
  for (const record of run) {
    const found = select(record);
    if (found !== undefined) yield found;
  }
}

/** The record in the form that filters expect. */
function printableOf({ key = null, value, headers, timestamp = -1 }: RawRecord): PrintableRecord {
  const bytes = (field: Uint8Array | string | null): Buffer | null =>
    field === null ? null : Buffer.from(field);
  return {
    topic: "",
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
