import { copyBackup, type CopyOutcome } from "../../../../server/backup/mirror/backup-copy.ts";
import { repairFromCopy } from "../../../../server/backup/mirror/repair-from-copy.ts";
import { pointNames } from "../../../../server/backup/verification/verify.ts";
import {
  parseBucketLocation,
  type BucketLocation,
} from "../../../../common/core/bucket-location.ts";
import { bytesText, countText } from "../../../../common/core/quantity-text.ts";
import { command, type Options } from "../../command-line/command.ts";
import { changeOptions, outputOptions } from "../../command-line/common-options.ts";
import { flag } from "../../command-line/option.ts";
import { refuseWith } from "../../command-line/flag-rules.ts";
import { printItems } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { noteDryRun } from "../../terminal/dry-run.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { confirm } from "../../terminal/prompt.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import {
  damageError,
  damageField,
  damageRows,
  formatDamage,
  formatPoints,
  withBucket,
  withProgress,
} from "./bucket-work.ts";

type CopyFlags = Options<typeof backupCopy>;

const copyShape = shape("BackupCopy", "what a copy has done, or would do in a dry run", {
  points: field.list(field.text(""), "the recovery points that the run has covered, newest first"),
  copiedObjects: field.integer("number of objects that the target lacked for these points"),
  copiedBytes: field.integer("size of these objects"),
  unusedObjects: field.integer("number of objects in the target that no point needs"),
  pruned: field.boolean("whether the unused objects were deleted"),
  damage: damageField,
});

type CopyRow = ItemOf<typeof copyShape>;

export const backupCopy = command({
  name: "backup copy",
  about: "Copy the recovery points of a bucket to a second place",
  args: [
    { name: "<from>", about: "a folder, or s3://bucket/prefix" },
    { name: "<to>", about: "an empty place, or an earlier copy" },
  ],
  options: {
    prune: flag({ about: "delete from the copy what has expired in the source" }),
    "skip-damaged": flag({ about: "copy the points even if some of their objects are lost" }),
    repair: flag({ about: "only put back the objects that <to> has lost" }),
    ...changeOptions,
    ...outputOptions,
  },
  examples: [
    ["moldau backup copy s3://logs/shop /mnt/vault", "make or update a copy"],
    ["moldau backup copy /mnt/vault s3://logs/shop --repair", "put lost objects back"],
  ],
  changes: true,
  shape: copyShape,
  rules: [refuseWith("--repair", "--prune --skip-damaged")],
  run({ terminal, args: [source = "", target = ""], options }): Promise<ExitCode> {
    const { repair, prune: prunes, "skip-damaged": skipsDamaged, "dry-run": isDryRun } = options;
    const location = targetLocation(target, terminal.env);
    return withBucket(terminal, parseBucketLocation(source), (from) =>
      withBucket(terminal, location, async (to) => {
        const question = `Delete from ${to.store.url} what has expired in ${from.store.url}?`;
        if (prunes && !isDryRun && !options.yes && !(await confirm(terminal, question)))
          return ExitCode.failed;
        const outcome = await withProgress(terminal, "Copied", (onProgress) =>
          (repair ? repairFromCopy : copyBackup)({
            from,
            to,
            isDryRun,
            prunes,
            skipsDamaged,
            onProgress,
          }),
        );
        const row = toRow(outcome);
        await printItems(
          terminal,
          options,
          { items: [row], single: true, columns, id: () => to.store.url },
          (isWide) => formatDamage(row.damage, isWide) + formatRow(row, options),
        );
        if (isDryRun) await noteDryRun(terminal);
        const { isErasurePending = false, inventory } = outcome;
        if (isErasurePending || (inventory.erasures > 0 && row.unusedObjects > 0 && !row.pruned))
          await write(
            terminal.stderr,
            `warning: ${to.store.url} may still have erased records; repair or forget any damaged points, and repeat the copy with --prune\n`,
          );
        if (outcome.damaged.length === 0) return isErasurePending ? ExitCode.partial : ExitCode.ok;
        if (skipsDamaged) return ExitCode.partial;
        throw repair
          ? damageError(
              to,
              outcome,
              `${explainUnrepaired(outcome)} "moldau cluster health" says how to accept the loss.`,
            )
          : damageError(
              from,
              outcome,
              `The copy keeps its earlier points. Repair the source with "moldau backup copy ${to.store.url} ${from.store.url} --repair", or add --skip-damaged.`,
            );
      }),
    );
  },
});

function explainUnrepaired({ damaged, withheldKeys = [] }: CopyOutcome): string {
  if (withheldKeys.length === 0) return "The copy has no intact version either.";
  const rest =
    damaged.length > withheldKeys.length ? " It has no intact version of the other objects." : "";
  return `The copy has ${formatPoints(pointNames(withheldKeys))} only from before an erasure, and a repair must not bring erased records back.${rest}`;
}

/** The target may belong to another account, so it can have its own keys. */
export function targetLocation(text: string, env: Terminal["env"]): BucketLocation {
  const location = parseBucketLocation(text);
  if (location.kind === "folder") return { ...location, mayBeNew: true };
  const [accessKeyId, secretAccessKey, sessionToken] = [
    "ACCESS_KEY_ID",
    "SECRET_ACCESS_KEY",
    "SESSION_TOKEN",
  ]
    .map((name) => env[`MOLDAU_TO_${name}`]?.trim())
    .map((value) => (value === "" ? undefined : value));
  if (accessKeyId !== undefined && secretAccessKey !== undefined)
    return { ...location, credentials: { accessKeyId, secretAccessKey, sessionToken } };
  if ((accessKeyId ?? secretAccessKey) === undefined) return location;
  throw usageProblem(
    "set both MOLDAU_TO_ACCESS_KEY_ID and MOLDAU_TO_SECRET_ACCESS_KEY, or neither",
  );
}

function toRow(outcome: CopyOutcome): CopyRow {
  const { pointKeys, copiedObjects, copiedBytes, unusedKeys, isPruned } = outcome;
  return {
    points: pointNames(pointKeys),
    copiedObjects,
    copiedBytes,
    unusedObjects: unusedKeys.length,
    pruned: isPruned,
    damage: damageRows(outcome),
  };
}

function formatRow(row: CopyRow, { "dry-run": isDryRun }: CopyFlags): string {
  const copied = `${isDryRun ? "Would copy" : "Copied"} ${countText(row.copiedObjects, "object")} (${bytesText(row.copiedBytes)}) for ${formatPoints(row.points)}.\n`;
  if (row.unusedObjects === 0) return copied;
  const unused = countText(row.unusedObjects, "expired object");
  return row.pruned
    ? `${copied}${isDryRun ? "Would delete" : "Deleted"} ${unused}.\n`
    : `${copied}The copy also has ${unused}, which --prune deletes if nothing is damaged.\n`;
}

const columns: readonly Column<CopyRow>[] = [
  { title: "points", of: ({ points }) => points.join(", ") },
  ...(["copiedObjects", "copiedBytes", "unusedObjects", "pruned"] as const).map((field) => ({
    title: field,
    of: (row: CopyRow) => row[field],
  })),
  { title: "damage", of: ({ damage }) => damage.map(({ problem }) => problem).join("; ") },
];
