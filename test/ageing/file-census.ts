import type { Census } from "./census.ts";
import type { Site } from "./site.ts";

/** A month writes far more than this to each file that has a line or a record for each job. */
const UNIT_BYTES = 256;
/** The default of `file.delete.delay.ms`. */
const FILE_DELETE_DELAY_MS = 60_000;

/** Counts the files, folders and descriptors of all nodes, and the objects in the bucket. */
export async function countFiles({ world, hosts }: Site, census: Census): Promise<void> {
  // A deleted segment waits for its readers, so it is a leak only if it outlasts that delay.
  const earlier = new Map(hosts.map(({ disk }) => [disk, new Set(disk.files())]));
  await world.clock.advance(FILE_DELETE_DELAY_MS + 1000);
  const add = (path: string, bytes: number): void => {
    census.add(`files ${kindOf(path)}`);
    census.add(`${UNIT_BYTES} bytes in ${kindOf(path)}`, bytes / UNIT_BYTES);
  };
  for (const { disk } of hosts) {
    census.add("open files", disk.openFiles);
    census.add("entries of the data directories", disk.list("/data").length);
    for (const path of disk.files())
      if (!path.endsWith(".deleted") || earlier.get(disk)!.has(path))
        add(path, disk.status(path)?.sizeBytes ?? 0);
  }
  for (const [url, { bytes }] of world.objectStore.objects) add(url, bytes.length);
}

/** A path without its ids and numbers. */
function kindOf(path: string): string {
  return path
    .replaceAll(/[\w-]{22,}/g, (word) => (/[A-Z]|[\da-f]{32}/.test(word) ? "ID" : word))
    .replaceAll(/\b[\da-f]{8,}\b|(?<!^s)\d+/g, "N");
}
