import assert from "node:assert/strict";
import { test } from "node:test";
import { resolveOptions, type ConsumeOptions } from "./consumer-options.ts";

const MIB = 1024 * 1024;
const group = "g";

const resolved: readonly (readonly [ConsumeOptions, object])[] = [
  [
    {},
    {
      onOutOfRange: undefined,
      commitEveryMs: undefined,
      untilEnd: false,
      readCommitted: true,
      rack: "",
      checkCrcs: true,
      onDecodeError: "throw",
      groupProtocol: "auto",
      fetchMaxBytes: 50 * MIB,
      prefetchMaxBytes: 64 * MIB,
      decompressedMaxBytes: 256 * MIB,
    },
  ],
  [{ from: "latest" }, { onOutOfRange: undefined }],
  [{ from: "none" }, { onOutOfRange: "fail" }],
  [{ from: { durationMs: 5 } }, { onOutOfRange: undefined }],
  [{ from: { offset: 5 } }, { onOutOfRange: "fail" }],
  [{ from: { offsets: [{ topic: "t", partition: 0, offset: 5 }] } }, { onOutOfRange: "fail" }],
  [{ from: { time: 5 } }, { onOutOfRange: undefined }],
  [{ from: { last: 0 } }, { onOutOfRange: undefined }],
  [{ group }, { commitEveryMs: 1000 }],
  [{ group, commit: "manual" }, { commitEveryMs: undefined }],
  [{ group, commit: { everyMs: 5 } }, { commitEveryMs: 5 }],
  [
    { until: "end", isolation: "read_uncommitted" },
    { untilEnd: true, readCommitted: false },
  ],
];

for (const [options, expected] of resolved) {
  test(`the options ${JSON.stringify(options)} imply the documented defaults`, () => {
    assert.partialDeepStrictEqual(resolveOptions(options, undefined), expected);
  });
}

test("every documented choice is accepted and kept", () => {
  const choices = {
    from: ["earliest"],
    onOutOfRange: ["earliest", "latest", "fail", { durationMs: 5 }],
    commit: ["processed"],
    isolation: ["read_committed"],
    onDecodeError: ["throw", "skip", { deadLetter: "d" }],
    groupProtocol: ["auto", "classic", "consumer"],
    assignors: [["range", "roundrobin", "sticky", "cooperative-sticky"]],
    rack: ["own"],
  };
  for (const [name, values] of Object.entries(choices)) {
    for (const value of values) {
      assert.partialDeepStrictEqual(resolveOptions({ group, [name]: value }, "client"), {
        rack: "client",
        [name]: value,
      });
    }
  }
});

test("options that contradict each other are refused with a remedy", () => {
  const refuses = (options: ConsumeOptions, message: RegExp, remedy: RegExp): void =>
    assert.throws(() => resolveOptions(options, undefined), {
      code: "INVALID_ARGUMENT",
      message,
      remedy,
    });
  refuses({ group, partitions: [0] }, /exclude each other/, /Leave out group/);
  refuses({ group: "" }, /needs a name/, /environment variable/);
  const ofMembers = {
    commit: "manual",
    instanceId: "i",
    groupProtocol: "auto",
    assignors: ["range"],
    remoteAssignor: "range",
  };
  for (const [name, value] of Object.entries(ofMembers))
    refuses({ [name]: value }, RegExp(name), RegExp(name));
});
