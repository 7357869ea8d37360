import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";

const ARCHIVE = new URL(
  "../../test/fixtures/data-directory/data-directory.tar.gz",
  import.meta.url,
);
const TAR_BLOCK_BYTES = 512;
const FOLDER_TYPE = "5";

/**
 * The files of the data directories that Apache Kafka wrote, by paths such as `clean/meta.properties`. The tar archive has
 * only folders and plain files with short names.
 */
export function sampleFiles(): Map<string, Buffer> {
  const archive = gunzipSync(readFileSync(ARCHIVE));
  const field = (at: number, length: number): string =>
    archive.toString("latin1", at, at + length).split("\0")[0]!;
  const files = new Map<string, Buffer>();
  for (let at = 0; archive[at] !== 0;) {
    const sizeBytes = Number.parseInt(field(at + 124, 12), 8);
    const content = archive.subarray(at + TAR_BLOCK_BYTES, at + TAR_BLOCK_BYTES + sizeBytes);
    if (field(at + 156, 1) !== FOLDER_TYPE) files.set(field(at, 100), content);
    at += TAR_BLOCK_BYTES * (1 + Math.ceil(sizeBytes / TAR_BLOCK_BYTES));
  }
  return files;
}
