import assert from "node:assert/strict";
import { PassThrough } from "node:stream";
import { test } from "node:test";
import { askSecret, canAsk, confirm } from "./prompt.ts";
import type { Terminal } from "./terminal.ts";
import { offlinePlatform } from "./terminal.fixture.ts";

/** A terminal with simulated keys. */
function typist(isTTY = true) {
  const raw: boolean[] = [];
  const stdin = Object.assign(new PassThrough(), {
    isTTY,
    setRawMode: (on: boolean) => raw.push(on),
  });
  const stderr = Object.assign(new PassThrough(), { isTTY });
  const terminal: Terminal = {
    stdin,
    stdout: new PassThrough(),
    stderr,
    env: {},
    platform: offlinePlatform,
  };
  return { terminal, stdin, raw, shown: () => String(stderr.read(stderr.readableLength) ?? "") };
}

test("y and yes confirm a question, anything else does not", async () => {
  for (const [typed, answer] of [
    ["y\n", true],
    ["YES\n", true],
    ["\n", false],
    ["no\n", false],
  ] as const) {
    const { terminal, stdin, shown } = typist();
    const asked = confirm(terminal, "Delete orders?");
    stdin.write(typed);
    assert.equal(await asked, answer, typed);
    assert.match(shown(), /Delete orders\? \[y\/N\] /);
  }
});

test("a password is not shown while it is typed", async () => {
  const { terminal, stdin, raw, shown } = typist();
  const asked = askSecret(terminal, "? ");
  stdin.write("s3");
  stdin.write("\u007f4\rahead\r");
  assert.equal(await asked, "s4");
  assert.equal(await askSecret(terminal, "?? "), "ahead");
  assert.equal(shown(), "? \n?? \n");
  assert.deepEqual(raw, [true, false, true, false]);
});

test("Ctrl-C and Ctrl-D at any question end the command with the exit code 130", async () => {
  for (const ask of [confirm, askSecret]) {
    for (const keys of ["\u0003", "y\u0003", "\u0004"]) {
      const { terminal, stdin, raw } = typist();
      const asked = ask(terminal, "?");
      stdin.write(keys);
      await assert.rejects(asked, { exitCode: 130 });
      assert.equal(raw.at(-1), false, "the terminal must be restored");
    }
  }
});

test("there are no questions in a pipe", async () => {
  const { terminal } = typist(false);
  assert.equal(canAsk(terminal), false);
  assert.equal(await askSecret(terminal, "Password: "), undefined);
});
