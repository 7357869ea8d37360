import { spawn } from "node:child_process";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { outcomeOf, readyIn, root } from "./process.fixture.ts";

/** Runs `npm start` in a process group of its own, as a terminal does, until the end of the test at the latest. */
export async function npmStart(t: TestContext) {
  const scratch = scratchFolder();
  const readyFile = join(scratch.path, "ready.json");
  const args = ["--port", "0", "--data", join(scratch.path, "data"), "--ready-file", readyFile];
  const npm = spawn("npm", ["start", "--", ...args], { cwd: root, detached: true });
  const ended = outcomeOf(npm);
  let isOver = false;
  void ended.then(() => (isOver = true));
  t.after(async () => {
    if (!isOver) process.kill(-npm.pid!, "SIGKILL");
    await ended;
    scratch.remove();
  });
  /** The last message of the log, once every process of the command has ended. */
  const lastMessage = async (): Promise<unknown> => {
    const { stdout } = await ended;
    return jsonLines(stdout.slice(stdout.indexOf("{"))).at(-1)?.["msg"];
  };
  return { npm, lastMessage, ready: await readyIn(readyFile, ended) };
}
