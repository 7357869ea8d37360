import { RecordDecoder } from "../../selection/record-decoder.ts";
import { SelectionScan } from "../../selection/selection-scan.ts";
import { fetchingOf } from "./client-properties.ts";
import type { PrintableRecord } from "./printable.ts";
import type { ReadingFrom, RecordSink } from "./reader.ts";
import { rangeRequestOf } from "./reading.ts";

/** Passes on the current rows that a reading chooses. Resolves with the warnings for its end. */
export async function readTable(from: ReadingFrom, sink: RecordSink): Promise<string[]> {
  const { cluster, properties, reading, signal } = from;
  const withUncommitted = fetchingOf(properties, false).isolation === "read_uncommitted";
  const scan = new SelectionScan(
    cluster,
    { ...(await rangeRequestOf(cluster, reading)), withUncommitted, rows: "current" },
    { decoder: new RecordDecoder(), signal, mustBeComplete: true },
  );
  let left = reading.limits.count;
  for await (const records of scan.batches()) {
    const wanted: PrintableRecord[] = [];
    for (const record of records) {
      const match = wanted.length < left && (reading.choice?.matches(record) ?? true);
      if (typeof match === "boolean" ? match : await match) wanted.push(record);
    }
    await sink.take(wanted);
    left -= wanted.length;
    if (left === 0) break;
  }
  return [...(signal.aborted ? [] : scan.notes()), ...(reading.choice?.notes?.() ?? [])];
}
