/** A process that runs the test files that its parent names, one after the other. */
import asyncHooks from "node:async_hooks";
import { takeCoverage } from "node:v8";
import type { FileOrder, FileResult } from "./file-result.ts";

const WARNINGS_MAX = 20;

// The programs that tests start must use memory as they do for users.
delete process.env.GLIBC_TUNABLES;

// Node's runner follows every promise, only to name the test of an error that nothing caught. That makes tests on
// virtual time take much longer. Without it such an error fails the file instead.
const { createHook } = asyncHooks;
asyncHooks.createHook = (callbacks) => createHook({ ...callbacks, trackPromises: false });
const { runFile } = await import("./run-file.ts");
asyncHooks.createHook = createHook;

// Many tests cause faults on purpose, so the warnings of clients without a logger are shown only if their file fails.
const warnings: string[] = [];
const writeError = process.stderr.write.bind(process.stderr);
process.stderr.write = (text: string | Uint8Array, ...rest: never[]): boolean => {
  if (typeof text !== "string" || !/^moldau: [\d:.]+ /.test(text)) return writeError(text, ...rest);
  if (warnings.push(text) > WARNINGS_MAX) warnings.shift();
  return true;
};

const report = (result: FileResult): void => {
  const lastWarnings = warnings.splice(0).join("");
  if (result.failures.length > 0) writeError(lastWarnings);
  // The parent kills this process after a failure, so it could not write its coverage at its exit.
  if (result.failures.length > 0 && process.env.NODE_V8_COVERAGE !== undefined) takeCoverage();
  process.channel?.ref();
  process.send?.({ ...result, reached: globalThis.takeReachedMutants?.() });
};

process.on("message", (order: FileOrder) => {
  // The end of a file is an empty event loop, so the channel must not keep the loop busy.
  process.channel?.unref();
  globalThis.switchMutant?.(order.mutant);
  void runFile(order).then(report);
});
process.on("disconnect", () => process.exit(0));

declare global {
  /** Set by `npm run task -- mutate`, as the next one is. */
  var switchMutant: ((mutant: FileOrder["mutant"]) => void) | undefined;
  var takeReachedMutants: (() => string[]) | undefined;
}
