/** Finds things that only Linux has, in the product, in the scripts and in the tests that `npm test` runs. */
import type { SourceFile } from "./check-layers.ts";

/** These files read `/proc` or `/sys` if they are there, and work without them. */
const PROC_READERS = [
  "scripts/hunt/low-priority.ts",
  "scripts/test-runner/program-cpu.ts",
  "src/tools/cli/console/process/console-main.ts",
  "src/tools/cli/records/pipe-reader.ts",
  "src/tools/cli/start/owner-process.ts",
  "src/common/platform/node/disk.ts",
  "src/common/platform/node/locks/machine-locks.ts",
  "src/common/platform/node/disk-threads.ts",
  "src/common/platform/node/open-files.ts",
  "src/common/platform/node/process-meter.ts",
  "src/common/platform/node/timing/processor-wait.ts",
  "src/common/platform/node/usable-cores.ts",
  "src/common/platform/node/usable-cores.test.ts",
];

/** Benchmarks and the larger suites may need Linux. */
const LINUX_ONLY =
  /^bench\/|^test\/(?:interop|chaos|real-time\/(?:docker|kubernetes|monitoring|systems))\/|\.(?:ci|release|interop)\.test\.ts$|check-portability/;

const SYSTEM_FILE = /["`]\/(?:proc|sys|dev\/(?:shm|full))[/"`]/;
const OTHER_LOOPBACK = /\b127\.(?!0\.0\.[01]\b)\d+\.\d+\.\d+/;

/** One line for each finding. `paths` are those of all files, whatever their kind. */
export function checkPortability(
  sources: readonly SourceFile[],
  paths: readonly string[],
): string[] {
  const findings = [...Map.groupBy(paths, (path) => path.toLowerCase()).values()]
    .filter((same) => same.length > 1)
    .map((same) => `${same.join(" and ")} are the same file on macOS and Windows`);
  for (const { path, text } of sources) {
    if (LINUX_ONLY.test(path)) continue;
    const file = PROC_READERS.includes(path) ? undefined : SYSTEM_FILE.exec(text)?.[0];
    if (file !== undefined) findings.push(`${path} uses ${file.slice(1, -1)}, which macOS lacks`);
    const address = path.startsWith("test/real-time/") ? OTHER_LOOPBACK.exec(text)?.[0] : undefined;
    if (address !== undefined)
      findings.push(`${path} uses ${address}, but macOS has only 127.0.0.1`);
  }
  return findings;
}
