/** What the commands share that work on a bucket without a cluster. */
import type { BucketAccess } from "../../../../server/backup/verification/item.ts";
import { affectedPoints, type Pass } from "../../../../server/backup/verification/verify.ts";
import { assert } from "../../../../common/core/assert.ts";
import type { BucketLocation } from "../../../../common/core/bucket-location.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { field, nullable, type ValueOfField } from "../../output/shape.ts";
import { drawProgress } from "../../terminal/progress.ts";

const SHOWN_DAMAGE_MAX = 20;
const SHOWN_POINTS_MAX = 5;
const PROGRESS_INTERVAL_MS = 200;

export async function withBucket<T>(
  { platform: { objectStores, clock } }: Terminal,
  location: BucketLocation,
  work: (bucket: BucketAccess) => Promise<T>,
): Promise<T> {
  assert(objectStores !== undefined, "the platform must have object stores");
  const store = objectStores.open(location);
  return work({ store, clock }).finally(() => store.close());
}

/** Shows one line of progress on a terminal while the work runs. */
export async function withProgress<T>(
  terminal: Terminal,
  verb: string,
  work: (onProgress: (done: number, total: number) => void) => Promise<T>,
): Promise<T> {
  const { clock } = terminal.platform;
  const show = (line: string): void => drawProgress(terminal, line);
  let shownAtMs = -Infinity;
  show("Listing the objects");
  return work((done, total) => {
    if (clock.monotonicMs() - shownAtMs < PROGRESS_INTERVAL_MS) return;
    shownAtMs = clock.monotonicMs();
    show(`${verb} ${done} of ${total}`);
  }).finally(() => show(""));
}

export const damageField = field.rows(
  "the missing and damaged objects; a tiered segment counts once",
  {
    problem: field.text("names the object, and says what is wrong with it"),
    records: nullable(field.text("the offsets and the partition of a tiered segment")),
    points: field.list(field.text(""), "the recovery points that need the object"),
  },
);

type DamageRow = ValueOfField<typeof damageField>[number];

export function damageRows(pass: Pass): DamageRow[] {
  return pass.damaged.map((item) => ({
    problem: item.problem ?? "",
    records:
      item.kind === "segment"
        ? `offsets ${item.startOffset} to ${item.endOffset} of ${topicPartitionName(item.topic, item.partition)}`
        : null,
    points: affectedPoints(pass, [item]),
  }));
}

export function formatDamage(rows: readonly DamageRow[], isWide: boolean): string {
  const shown = isWide ? rows : rows.slice(0, SHOWN_DAMAGE_MAX);
  const lines = shown.map(({ problem, records, points }) => {
    const content = records === null ? "" : `; it has ${records}`;
    // A problem may quote the damaged bytes.
    return `${problem.replace(/\p{Cc}/gu, "?")}\n  needed by ${formatPoints(points)}${content}\n`;
  });
  if (shown.length < rows.length)
    lines.push(`and ${rows.length - shown.length} more, which -o wide lists\n`);
  return lines.join("");
}

export function formatPoints(names: readonly string[]): string {
  const list =
    names.length > SHOWN_POINTS_MAX ? `from ${names.at(-1)} to ${names[0]}` : names.join(", ");
  return countText(names.length, "recovery point") + (list === "" ? "" : ` (${list})`);
}

export function damageError(
  { store }: BucketAccess,
  { damaged }: Pass,
  remedy: string,
): MoldauError {
  return new MoldauError(
    `the backup in ${store.url} has ${countText(damaged.length, "missing or damaged object")}`,
    { code: "BACKUP_NOT_WHOLE", remedy },
  );
}
