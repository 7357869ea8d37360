import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import {
  doneNoteOf,
  keyHashOf,
  metadataIn,
  metadataWithin,
  NOTED_KEYS_MAX,
  withDoneNote,
} from "../../../src/common/records/done-note.ts";
import {
  encodeCommitNote,
  failureOfCommit,
} from "../../../src/libraries/client/failures/commit-note.ts";

const SAMPLE = new URL("../../fixtures/done-note/format-1.txt", import.meta.url);
const commit = { offset: 1_700, metadata: readFileSync(SAMPLE, "utf8").trim() };
const keys = [
  {
    hash: keyHashOf({
      keyThrough: (read) => read(Buffer.from("(partner-7)"), 1, 10),
      offset: 1_700,
    }),
    offset: 1_700,
    sinceMs: 1_700_000_000_000,
  },
  { hash: keyHashOf({ keyThrough: () => null, offset: 1_703 }), offset: 1_703, sinceMs: 0 },
];
const note = { topicId: "q1Sh-9_ISia_zwGINzRvyQ", from: 1_700, to: 950_000, epoch: 4, keys };
const failure = failureOfCommit(commit);

test("the stored sample is read and written exactly, beside its failure", () => {
  assert.deepEqual(doneNoteOf(commit), note);
  assert.equal(failure?.message, "the endpoint is down");
  assert.equal(withDoneNote(encodeCommitNote({ failure }), note), commit.metadata);
});

test("a note that is malformed or written for another offset does not count", () => {
  const stored = JSON.parse(commit.metadata).moldauDone;
  const { except } = stored;
  const changes = [
    ...Object.keys(stored).flatMap((name) =>
      [undefined, null, [], 0.5].map((value) => ({ [name]: value })),
    ),
    ...[1_699, 1_701, "1700"].map((from) => ({ from })),
    ...[1_700, 1_703, "950000"].map((to) => ({ to })),
    ...[1_699, 1_700].map((to) => ({ to, except: "" })),
    // Without its last bytes, the second key would count as done.
    { except: except.slice(0, -4) },
    ...[except.slice(4), `${except}!`, except + except].map((text) => ({ except: text })),
  ];
  const texts = [
    ...changes.map((change) => JSON.stringify({ moldauDone: { ...stored, ...change } })),
    ...Array.from(commit.metadata, (_, length) => commit.metadata.slice(0, length)),
    '{"moldauDone":null}',
    '"moldauDone"',
  ];
  for (const metadata of texts)
    assert.equal(doneNoteOf({ ...commit, metadata }), undefined, metadata);
});

test("a restore lowers the note to the end of the log, and gives it the new topic's id", () => {
  const within = (end: number) => doneNoteOf({ ...commit, metadata: metadataWithin(commit, end) });
  assert.deepEqual([950_000, 1_704, 1_703, 1_700, 5].map(within), [
    note,
    { ...note, to: 1_704, epoch: -1 },
    { ...note, to: 1_703, epoch: -1, keys: keys.slice(0, 1) },
    undefined,
    undefined,
  ]);
  assert.equal(metadataIn(commit, note.topicId), commit.metadata);
  const moved = { ...commit, metadata: metadataIn(commit, "other") };
  assert.deepEqual(doneNoteOf(moved), { ...note, topicId: "other", epoch: -1 });
  assert.deepEqual(failureOfCommit(moved), failure);
});

test("a note that covers no record is left out, and a restore keeps metadata without a note", () => {
  assert.equal(withDoneNote(undefined, { ...note, to: note.from }), "");
  const own = { offset: 7, metadata: "of the program" };
  assert.deepEqual(
    [metadataWithin(own, 5), metadataIn(own, "other")],
    [own.metadata, own.metadata],
  );
});

test("the longest note fits the brokers' default limit beside a long failure", () => {
  const many = Array.from({ length: NOTED_KEYS_MAX }, (_, hash) => ({ ...keys[0]!, hash }));
  const long = { ...failure!, name: "n".repeat(100), message: "\\".repeat(200) };
  const others = encodeCommitNote({ failure: { ...long, heldBy: "deadLetter" }, givenUp: 3 });
  assert.ok(withDoneNote(others, { ...note, keys: many }).length <= 4_096);
});
