import * as fs from "node:fs";
import type { Terminal } from "../terminal/terminal.ts";
import { unlessThrown } from "../../../common/core/errors.ts";

/** How often to check whether the process that reads the output still runs. */
const LOOK_EVERY_MS = 500;
const STDOUT = 1;

/** A file descriptor of another process for an end of a pipe. */
interface PipeEnd {
  readonly link: string;
  readonly pipe: string;
}

/**
 * Aborted when the output is a pipe and the process that reads it has ended, as in `moldau consume orders | head -1`.
 * Normally a process notices that with its next write, which may never come. On Linux `/proc` shows it at once, unless
 * the reader belongs to another user.
 */
export function readerGone({ stdout }: Terminal): AbortSignal {
  const gone = new AbortController();
  stdout.once("close", () => gone.abort());
  stdout.once("error", () => gone.abort());
  if (stdout !== process.stdout) return gone.signal;
  const pipe = pipeOf(`/proc/self/fd/${STDOUT}`);
  let reader = pipe === undefined ? undefined : readerOf(pipe);
  if (pipe === undefined || reader === undefined) return gone.signal;
  const timer = setInterval(() => {
    if (reader !== undefined && isOpen(reader)) return;
    // A shell passes its end of the pipe on to the program that it starts.
    reader = readerOf(pipe);
    if (reader !== undefined) return;
    clearInterval(timer);
    gone.abort();
  }, LOOK_EVERY_MS);
  timer.unref();
  return gone.signal;
}

/** The name of the pipe that a link such as `/proc/self/fd/1` points to, if it is one. */
function pipeOf(link: string): string | undefined {
  const target = unlessThrown(() => fs.readlinkSync(link));
  return target?.startsWith("pipe:") ? target : undefined;
}

function isOpen({ link, pipe }: PipeEnd): boolean {
  return pipeOf(link) === pipe;
}

/** The reading end of a pipe, in any process whose file descriptors are accessible. */
function readerOf(pipe: string): PipeEnd | undefined {
  for (const id of namesIn("/proc")) {
    if (!/^\d+$/.test(id)) continue;
    for (const fd of namesIn(`/proc/${id}/fd`)) {
      const link = `/proc/${id}/fd/${fd}`;
      if (pipeOf(link) === pipe && isForReading(`/proc/${id}/fdinfo/${fd}`)) return { link, pipe };
    }
  }
  return undefined;
}

function namesIn(folder: string): readonly string[] {
  return unlessThrown(() => fs.readdirSync(folder)) ?? [];
}

/** The last octal digit of the flags is the access mode; 0 is read-only. */
function isForReading(info: string): boolean {
  const text = unlessThrown(() => fs.readFileSync(info, "utf8")) ?? "";
  const flags = /^flags:\s*([0-7]+)/m.exec(text)?.[1] ?? "1";
  return (Number.parseInt(flags, 8) & 3) === 0;
}
