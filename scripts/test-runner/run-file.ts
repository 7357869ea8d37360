import { after, run, type EventData } from "node:test";
import { pathToFileURL } from "node:url";
import { inspect, isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import type { Failure, FileOrder, FileResult } from "./file-result.ts";
import { programCpuMs } from "./program-cpu.ts";

/** How long the `after` hooks of a file may take to close what it opened. */
const CLOSING_MS_MAX = 30_000;

/** Runs one test file in this process. It has ended when the event loop is empty, as it would in a process of its own. */
export function runFile({ file, names, seed, endsAtFailure }: FileOrder): Promise<FileResult> {
  const [cpuBeforeMs, beganMs, sharedBefore] = [cpuMs(), performance.now(), sharedState()];
  const { promise, resolve } = Promise.withResolvers<FileResult>();
  const failures: Failure[] = [];
  const skipped: string[] = [];
  const outerNames: string[] = [];
  let passed = 0;
  let running = "it";
  let closing: NodeJS.Timeout | undefined;
  const end = (failure?: Failure): void => {
    clearTimeout(closing);
    process.off("beforeExit", onIdle);
    if (failure !== undefined) failures.push(failure);
    const wallMs = performance.now() - beganMs;
    resolve({ passed, outerNames, skipped, failures, cpuMs: cpuMs() - cpuBeforeMs, wallMs });
  };
  const fail = (failure: Failure): void =>
    endsAtFailure === true ? end(failure) : void failures.push(failure);
  const onIdle = (): void => {
    if (closing === undefined) end({ name: "the file", reason: `${running} waits for ever` });
  };

  fc.configureGlobal({ seed });
  process.once("beforeExit", onIdle);
  const stream = run({ files: [file], isolation: "none", testNamePatterns: names });
  after(() => {
    closing = setTimeout(() => end(leftOpen()), CLOSING_MS_MAX).unref();
  });
  stream.on("test:dequeue", ({ name }) => (running = `"${name}"`));
  stream.on("test:pass", ({ name, skip, todo, details, nesting }) => {
    if (nesting === 0) outerNames.push(name);
    if (skip !== undefined || todo !== undefined) skipped.push(name);
    else if (name === file && names === undefined)
      fail({ name: "the file", reason: "has no test" });
    else if (name !== file && details.type !== "suite") passed++;
  });
  stream.on("test:fail", (failure) => {
    if (!isOfSubtests(failure)) fail(failureOf(failure));
  });
  stream.on("test:diagnostic", ({ message }) => {
    if (message.startsWith("Error: ")) fail({ name: "an error outside a test", reason: message });
  });
  stream.on("end", () => {
    // Node does not report an error of a file that has declared a test before it; a second import repeats that error.
    import(pathToFileURL(file).href).then(
      () => end(changeOf(sharedBefore, sharedState())),
      (thrown: unknown) =>
        end(failures.length > 0 ? undefined : { name: "the file", reason: inspect(thrown) }),
    );
  });
  stream.resume();
  return promise;
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000 + programCpuMs();
}

/** A suite or a test fails because of a test in it, which is reported by itself. */
function isOfSubtests({ details }: EventData.TestFail): boolean {
  const error: Error & { failureType?: unknown } = details.error;
  return error.failureType === "subtestsFailed";
}

function failureOf({ name, line, details: { error } }: EventData.TestFail): Failure {
  const { cause } = error;
  return { name, line, reason: cause instanceof Error ? inspectError(cause) : error.message };
}

function inspectError({ stack, message, cause }: Error): string {
  const own = stack ?? message;
  return cause instanceof Error ? `${own}\ncaused by ${inspectError(cause)}` : own;
}

function leftOpen(): Failure {
  const open = process.getActiveResourcesInfo().join(", ");
  return { name: "the file", reason: `its tests are done, and it left open: ${open}` };
}

/** What the next file in this process would inherit. */
function sharedState(): Readonly<Record<string, string | undefined>> {
  const { NODE_TEST_WORKER_ID: _ofNode, ...environment } = process.env;
  const listeners = ["SIGINT", "SIGTERM", "SIGHUP"].map((signal) => process.listenerCount(signal));
  return {
    ...environment,
    "the working directory": process.cwd(),
    "the listeners of signals": listeners.join(),
  };
}

function changeOf(
  before: ReturnType<typeof sharedState>,
  now: ReturnType<typeof sharedState>,
): Failure | undefined {
  if (isDeepStrictEqual(before, now)) return undefined;
  const changed = Object.keys({ ...before, ...now }).filter((name) => before[name] !== now[name]);
  return { name: "the file", reason: `it changed ${changed.join(", ")} for the files after it` };
}
