import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { FIXED_SEED, TestProcess } from "../../scripts/test-runner/test-process.ts";
import { root } from "./cache.ts";
import type { Report } from "./report.ts";

/** A test file that runs longer is ended as hanging. */
const FILE_MS_MAX = 600_000;

/** Runs test files of this project as `npm test` does, and reports them for a part. `env` tells them what to run against. */
export async function runNodeTests(
  report: Pick<Report, "pass" | "fail">,
  part: string,
  options: { readonly files: readonly string[]; readonly env: Readonly<Record<string, string>> },
): Promise<void> {
  const { files, env } = options;
  const absent = files.find((file) => !existsSync(resolve(root, file)));
  if (absent !== undefined) throw new Error(`there is no test file ${absent}`);
  using shared = new TestProcess({ env });
  for (const file of files) {
    const order = { file: resolve(root, file), seed: FIXED_SEED };
    const { passed, failures, skipped, wallMs } = await shared.run(order, FILE_MS_MAX);
    if (passed > 0) report.pass(part, `${file}: ${passed} passed`, wallMs, passed);
    for (const { name, reason } of failures) report.fail(part, `${file}: ${name}`, reason);
    for (const name of skipped) report.fail(part, `${file}: ${name}`, "no test may be skipped");
  }
}
