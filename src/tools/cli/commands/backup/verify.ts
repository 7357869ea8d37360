import { pointName } from "../../../../server/backup/format/keys.ts";
import { isComplete } from "../../../../server/backup/format/schemas.ts";
import { verifyTimeline } from "../../../../server/backup/timeline/timeline-objects.ts";
import { addMarks } from "../../../../server/backup/verification/damage-marks.ts";
import type { DataItem } from "../../../../server/backup/verification/item.ts";
import {
  affectedPoints,
  pointNames,
  requirePoints,
  sampleItems,
  verifyBackup,
  type Verification,
} from "../../../../server/backup/verification/verify.ts";
import { parseBucketLocation } from "../../../../common/core/bucket-location.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { bytesText, countText } from "../../../../common/core/quantity-text.ts";
import { totalBytes } from "../../../../server/tiering/tasks/untiered-segments.ts";
import { command } from "../../command-line/command.ts";
import { dryRunOption, outputOptions } from "../../command-line/common-options.ts";
import { flag, text } from "../../command-line/option.ts";
import { printItems } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { noteDryRun } from "../../terminal/dry-run.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import {
  damageError,
  damageField,
  damageRows,
  formatDamage,
  formatPoints,
  withBucket,
  withProgress,
} from "./bucket-work.ts";

const verificationShape = shape("BackupVerification", "the result of a verification", {
  points: field.list(field.text(""), "the recovery points that were checked, newest first"),
  damagedPoints: field.list(field.text(""), "the points that need a missing or damaged object"),
  restorablePoint: nullable(field.text("the newest complete point in which no damage was found")),
  restorableTime: nullable(field.text("the time of that point; ISO 8601")),
  segments: field.integer("number of tiered segments"),
  packs: field.integer("number of objects with records that are not tiered"),
  sizeBytes: field.integer("size of the segments and packs"),
  readBytes: field.integer("size of the objects whose records were checked"),
  damage: damageField,
});

type VerificationRow = ItemOf<typeof verificationShape>;

export const backupVerify = command({
  name: "backup verify",
  about: "Check that a bucket has all objects of its recovery points",
  args: [{ name: "<bucket>", about: "a folder, or s3://bucket/prefix" }],
  options: {
    "read-data": text({
      takes: "percent",
      about: "also check a random share of the records, such as 5%",
    }),
    mark: flag({ about: "mark damaged records in the bucket, so that brokers repair them" }),
    ...dryRunOption,
    ...outputOptions,
  },
  examples: [["moldau backup verify s3://logs/shop --read-data 5%", "a nightly check"]],
  shape: verificationShape,
  run({ terminal, args: [place = ""], options }): Promise<ExitCode> {
    const share = parseShare(options["read-data"] ?? "0%");
    const chooseData = (items: readonly DataItem[]): DataItem[] =>
      sampleItems(terminal.platform.random, items, {
        bytes: share === 1 ? Infinity : share * totalBytes(items),
      });
    return withBucket(terminal, parseBucketLocation(place), async (bucket) => {
      await requirePoints(bucket.store);
      const result = await withProgress(terminal, "Read", (onProgress) =>
        verifyBackup(bucket, { chooseData, onProgress }),
      );
      const row = toRow(result);
      await printItems(
        terminal,
        options,
        { items: [row], single: true, columns, id: () => bucket.store.url },
        (isWide) => formatRow(row, isWide),
      );
      const lostTimes = await verifyTimeline(bucket.store);
      if (lostTimes.length > 0)
        terminal.stderr.write(
          `warning: the timeline has lost ${countText(lostTimes.length, "object")}, such as ${lostTimes[0]}. No point needs them, but --at is less exact around their times.\n`,
        );
      if (options["dry-run"]) await noteDryRun(terminal);
      else if (options.mark) await addMarks(bucket, result);
      if (result.damaged.length > 0)
        throw damageError(bucket, result, "See docs/operate/backup.md#repair.");
      if (row.restorablePoint !== null) return ExitCode.ok;
      throw new MoldauError(`${bucket.store.url} has no recovery point that is complete`, {
        code: "BACKUP_NOT_WHOLE",
        remedy: 'Run "moldau cluster health" to see why partitions are not backed up.',
      });
    });
  },
});

function parseShare(text: string): number {
  const percent = Number(/^(\d*\.?\d+) ?%$/.exec(text.trim())?.[1]);
  if (percent <= 100) return percent / 100;
  throw usageProblem(
    `--read-data takes a percentage such as 5% or 100%, not ${JSON.stringify(text)}`,
  );
}

function toRow(result: Verification): VerificationRow {
  const { inventory, pointKeys } = result;
  const data = [...inventory.items.values()].filter((item) => item.kind !== "description");
  const damagedPoints = affectedPoints(result, result.damaged);
  const restorable = pointKeys
    .flatMap((key) => inventory.points.get(key) ?? [])
    .find((point) => isComplete(point) && !damagedPoints.includes(pointName(point)));
  return {
    points: pointNames(pointKeys),
    damagedPoints,
    restorablePoint: restorable === undefined ? null : pointName(restorable),
    restorableTime: restorable === undefined ? null : new Date(restorable.timeMs).toISOString(),
    segments: data.filter(({ kind }) => kind === "segment").length,
    packs: data.filter(({ kind }) => kind === "pack").length,
    sizeBytes: totalBytes(data),
    readBytes: totalBytes(result.read),
    damage: damageRows(result),
  };
}

function formatRow(row: VerificationRow, isWide: boolean): string {
  const lines = [
    `Checked ${formatPoints(row.points)} with ${countText(row.segments, "tiered segment")} and ${countText(row.packs, "pack")}.`,
    `Read ${bytesText(row.readBytes)} of ${bytesText(row.sizeBytes)} of records${row.readBytes < row.sizeBytes ? "; --read-data 100% reads all" : ""}.`,
    row.damage.length === 0
      ? "Found no damage."
      : `Found damage in ${formatPoints(row.damagedPoints)}.`,
  ];
  if (row.restorablePoint !== null)
    lines.push(
      `The newest complete point without damage is ${row.restorablePoint} of ${row.restorableTime}.`,
    );
  return `${formatDamage(row.damage, isWide)}${lines.join("\n")}\n`;
}

const columns: readonly Column<VerificationRow>[] = [
  ...(["points", "damagedPoints"] as const).map((field) => ({
    title: field,
    of: (row: VerificationRow) => row[field].join(", "),
  })),
  ...(
    ["restorablePoint", "restorableTime", "segments", "packs", "sizeBytes", "readBytes"] as const
  ).map((field) => ({ title: field, of: (row: VerificationRow) => row[field] })),
  { title: "damage", of: ({ damage }) => damage.map(({ problem }) => problem).join("; ") },
];
