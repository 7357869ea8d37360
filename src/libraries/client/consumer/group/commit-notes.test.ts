import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { brokerError } from "../../errors/errors.ts";
import { encodeCommitNote, parseCommitNote } from "../../failures/commit-note.ts";
import { OffsetCommitError } from "../../group/group-offsets.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import type { ConsumeOptions } from "../consumer-options.ts";
import { CommitNotes } from "./commit-notes.ts";
import { MemberScene } from "./member-scene.fixture.ts";

const RETRIED = { deadLetter: "dead" } as const;
const MARK = encodeCommitNote({ deadLetterTopic: true })!;
const FAILURE = encodeCommitNote({
  failure: { offset: 3, attempts: 1, sinceMs: 0, name: "Error" },
})!;
const MODES = {
  manual: "manual",
  "each record": { everyMs: 0 },
  interval: { everyMs: 100 },
} satisfies Record<string, ConsumeOptions["commit"]>;

/** A partition whose records before `done` are done. Without other facts, that is 20, and its stored offset is 10. */
interface Facts {
  readonly topic?: "dead";
  readonly done?: number;
  readonly stored?: number;
  readonly metadata?: string;
  readonly succeeded?: number;
  readonly letter?: number;
  /** Whether the record at `done` has failed. */
  readonly fails?: true;
  readonly hasCommits?: true;
  readonly hasNoStart?: true;
}

/** The offset of a commit, and what its metadata says. */
function shown(commit: OffsetToCommit | undefined): string {
  if (commit === undefined) return "nothing";
  const note = parseCommitNote(commit.metadata);
  const words = [note?.deadLetterTopic && "mark", note?.failure && "failure"];
  return [`${commit.offset}`, ...(note === undefined ? [commit.metadata] : words)]
    .filter(Boolean)
    .join(" ");
}

const UPDATES: [name: string, keyof typeof MODES, Facts, update: string][] = [
  ["a healthy partition", "manual", {}, "nothing"],
  ["a healthy partition", "each record", {}, "nothing"],
  ["empty metadata", "interval", { metadata: "", fails: true }, "10 failure"],
  ["a failure", "manual", { fails: true }, "10 failure"],
  ["a failure at the first record", "manual", { stored: 0, fails: true }, "0 failure"],
  ["a failure that is over", "interval", { metadata: FAILURE }, "10"],
  ["a failure before the start is known", "interval", { fails: true, hasNoStart: true }, "nothing"],
  ["a failure and the program's metadata", "manual", { fails: true, metadata: "mine" }, "nothing"],
  ["the note of another start", "interval", { metadata: '{"partitionsAtStart":3}' }, "nothing"],

  ["a letter after committed records", "manual", { succeeded: 9, letter: 10 }, "20"],
  ["a letter after an uncommitted record", "manual", { succeeded: 10, letter: 11 }, "nothing"],
  ["a letter that is committed", "manual", { letter: 9 }, "nothing"],
  ["a letter after an unfinished record", "manual", { done: 5, letter: 12 }, "nothing"],
  ["a letter and the program's metadata", "manual", { letter: 10, metadata: "mine" }, "20 mine"],
  ["a letter", "each record", { succeeded: 10, letter: 11 }, "20"],
  ["a letter", "interval", { letter: 10 }, "nothing"],

  ["no commit", "manual", { stored: -1, hasCommits: true }, "nothing"],
  ["no commit", "interval", { stored: -1 }, "nothing"],
  ["a failure without a commit", "interval", { stored: -1, fails: true }, "20 failure"],
  ["a failure of a program that never commits", "manual", { stored: -1, fails: true }, "nothing"],
  [
    "a failure of a program that commits",
    "manual",
    { stored: -1, fails: true, hasCommits: true },
    "20 failure",
  ],
  [
    "a failure after an uncommitted record",
    "manual",
    { stored: -1, fails: true, hasCommits: true, succeeded: 19 },
    "nothing",
  ],

  ["an empty dead letter topic", "interval", { topic: "dead", stored: -1, done: 0 }, "0 mark"],
  ["an empty dead letter topic", "manual", { topic: "dead", stored: -1, done: 0 }, "nothing"],
  [
    "the same, if the program commits",
    "manual",
    { topic: "dead", stored: -1, done: 0, hasCommits: true },
    "0 mark",
  ],
  ["markers in the dead letter topic", "manual", { topic: "dead", metadata: MARK }, "20 mark"],
  [
    "markers in the dead letter topic",
    "interval",
    { topic: "dead", stored: 0, metadata: MARK },
    "nothing",
  ],
  ["an uncommitted rerun", "manual", { topic: "dead", metadata: MARK, succeeded: 10 }, "nothing"],
  [
    "a dead letter topic without its mark",
    "manual",
    { topic: "dead", done: 10, metadata: "mine" },
    "10 mark",
  ],
];

for (const [name, mode, facts, expected] of UPDATES) {
  test(`for ${name}, the update of a note commits ${expected} (commits: ${mode})`, () => {
    const check = (scene: MemberScene): void => {
      const { topic, done = 20, stored = 10, metadata, succeeded, letter } = facts;
      const wanted = facts.hasNoStart && ({ kind: "start" } as const);
      const partition = scene.own(0, { position: done, committedOffset: stored, wanted }, topic);
      const { progress } = partition;
      scene.core.history.expectsCommits = facts.hasCommits === true;
      if (succeeded !== undefined) progress.succeeded(succeeded);
      if (letter !== undefined) progress.passedOver(letter);
      if (facts.fails) progress.failures?.failed(done, new Error("failed"), 0);
      const commit = { offset: stored, leaderEpoch: -1, metadata };
      const notes = new CommitNotes(scene.core);
      progress.found(commit);
      assert.deepEqual(
        [shown(notes.updateOf(partition, commit)), notes.isDue(partition)],
        [expected, expected !== "nothing"],
      );
    };
    return MemberScene.run(MODES[mode], check, RETRIED);
  });
}

for (const [topic, metadata, expected] of [
  ["t", undefined, "20 failure"],
  ["t", "mine", "20 mine"],
  ["dead", "mine", "20 mark failure"],
] as const) {
  test(`a commit for the failing topic ${topic} with the metadata ${metadata} stores ${expected}`, () => {
    const check = (scene: MemberScene): void => {
      const notes = new CommitNotes(scene.core);
      const partition = scene.own(0, {}, topic);
      partition.progress.failures?.failed(20, new Error("failed"), 0);
      const given = { ...partition.offsetToCommit(20), metadata };
      const stored = notes.withFailures({ ...given, metadata: notes.metadataOf(given) });
      assert.equal(shown(stored), expected);
      const ofOther = { ...given, partition: 1 };
      assert.deepEqual(notes.withFailures(ofOther), ofOther);
    };
    return MemberScene.run("manual", check, RETRIED);
  });
}

const errorOf = (code: keyof typeof ErrorCode) => brokerError(ErrorCode[code], { group: "g" });

function refusalOf(...codes: [keyof typeof ErrorCode, keyof typeof ErrorCode]): Error {
  const failure = (partition: 0 | 1) => ({
    topic: "t",
    partition,
    error: errorOf(codes[partition]),
  });
  return new OffsetCommitError("g", [failure(0), failure(1)], false);
}

const TOO_LARGE = refusalOf("TOPIC_AUTHORIZATION_FAILED", "OFFSET_METADATA_TOO_LARGE");

for (const [name, thrown, options, isRepeated] of [
  ["its metadata", TOO_LARGE, RETRIED, true],
  ["its metadata, without retries", TOO_LARGE, {}, false],
  ["its topics", refusalOf("TOPIC_AUTHORIZATION_FAILED", "UNKNOWN_TOPIC_ID"), RETRIED, false],
  ["its member", errorOf("UNKNOWN_MEMBER_ID"), RETRIED, false],
] as const) {
  test(`a commit that is refused for ${name} is ${isRepeated ? "repeated once" : "not repeated"}`, () => {
    const check = (scene: MemberScene): void => {
      const notes = new CommitNotes(scene.core);
      const answers = [notes.handleRefusal(thrown), notes.handleRefusal(thrown)];
      const warnings = scene.logged("commits no longer report why records fail");
      assert.deepEqual([...answers, warnings.length], [isRepeated, false, Number(isRepeated)]);
    };
    return MemberScene.run("manual", check, options);
  });
}
