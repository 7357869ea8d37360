import { MoldauError } from "../../core/errors.ts";
import { listObjects, type ObjectStore } from "../../platform/object-store.ts";
import { CLAIMS_PREFIX, COPY_KEY, HEARTBEATS_PREFIX } from "../format/keys.ts";
import { listPointKeys } from "../format/points.ts";

/**
 * A copy replaces the history of its target, and may prune it. So the target must be empty, or an
 * earlier copy of the same source that no cluster has taken over.
 * @throws MoldauError BACKUP_COPY_REFUSED
 */
export async function checkCopyTarget({
  from,
  to,
}: Readonly<Record<"from" | "to", ObjectStore>>): Promise<void> {
  const refuse = (reason: string): MoldauError =>
    copyRefused(
      `${to.url} cannot take a copy of ${from.url}: ${reason}`,
      "Check the order of the two places, or choose an empty folder or prefix. To put lost objects back, add --repair.",
    );
  if (await hasObjects(to, HEARTBEATS_PREFIX)) throw refuse("it is the bucket of a cluster");
  if (!(await hasObjects(to, COPY_KEY)) && (await hasObjects(to, "")))
    throw refuse("it is neither empty nor an earlier copy");
  const claims = new Set<string>();
  for await (const { key } of listObjects(from, CLAIMS_PREFIX)) claims.add(key);
  for await (const { key } of listObjects(to, CLAIMS_PREFIX))
    if (!claims.has(key)) throw refuse("it belongs to another cluster");
  const [copied = ""] = await listPointKeys(to);
  const [newest = ""] = await listPointKeys(from);
  if (copied > newest) throw refuse("it has a newer recovery point than the source");
}

export function copyRefused(message: string, remedy: string): MoldauError {
  return new MoldauError(message, { code: "BACKUP_COPY_REFUSED", remedy });
}

async function hasObjects(store: ObjectStore, prefix: string): Promise<boolean> {
  return (await listObjects(store, prefix).next()).done !== true;
}
