import assert from "node:assert/strict";
import { test } from "node:test";
import { describeError } from "../../../common/logging/json-line.ts";
import { causeFrom, causeOf } from "../diagnostics/cause.ts";
import {
  encodeCommitNote,
  failureOfCommit,
  isCommitNote,
  marksDeadLetterTopic,
  parseCommitNote,
  type CommitNote,
} from "./commit-note.ts";
import { failureFacts } from "../retries/dead-letter-topic.ts";
import {
  canRunAgain,
  discardMarkerFor,
  readLetterEntry,
  rerunRequestFor,
  type EntryToWrite,
  type LetterHeader,
} from "./letter-headers.ts";
import { loggable } from "../retries/record-retries.ts";

test("an error with an unreadable property still gets a cause, a letter and a log line", () => {
  for (const property of ["name", "message", "stack", "cause", "code"]) {
    for (const odd of [{ get: () => assert.fail("unreadable") }, { value: 7 }]) {
      for (const thrown of [{}, new Error("failed")]) {
        Object.defineProperty(thrown, property, odd);
        assert.equal(causeOf(thrown).name, "Error");
        assert.equal(typeof (failureFacts("billing", 1, thrown).errorStack ?? ""), "string");
        const logged = loggable(thrown);
        if (typeof logged !== "string") describeError(logged);
      }
    }
  }
});

test("a cause has no numbers, ids and quoted strings", () => {
  const table: [message: string, cause: string][] = [
    ["timeout after 3000 ms", "timeout after … ms"],
    ["connect ECONNREFUSED 10.0.0.7:5432", "connect ECONNREFUSED …"],
    ["order 7c9e6679-7425-40de-944b-e07fc1f90ae7 is unknown.", "order … is unknown."],
    ["no customer cus_Nff3rK, deadbeef", "no customer …, …"],
    ["can't charge 'O'Brien' or \"Ann \\\"A\\\" Lee\" or `x`", "can't charge … or … or …"],
    ["ann@example.com at https://example.com/users/ann", "… at …"],
    ['a cut message "with a secr', "a cut message …"],
    ["two\nlines\u001b", "two lines"],
    ["long ".repeat(100_000), "long ".repeat(40)],
  ];
  for (const [message, cause] of table)
    assert.equal(causeFrom({ name: "Error", message }).message, cause);
});

test("a cause keeps an HTTP status, but no other number of three digits", () => {
  const causeFor = (message: string): string => causeFrom({ name: "Error", message }).message;
  for (const form of [
    "the gateway answered #",
    "the gateway responded with # for a charge",
    "the server returned a #.",
    "Request failed with status code #",
    "Response code # (no reason)",
    "HTTP Error #: no reason",
    "HTTP/1.1 #",
    "upstream: http_status=#, retry later",
    '{"statusCode":#}',
  ]) {
    for (const status of ["400", "401", "503"]) {
      const message = form.replace("#", status);
      assert.equal(causeFor(`order 417: ${message}`), `order …: ${message}`);
      assert.equal(causeFor(message), message);
    }
  }
  for (const [message, cause] of [
    ["the query returned 404 rows", "the query returned … rows"],
    [
      "it answered 503 ms late, or answered 503ms late",
      "it answered … ms late, or answered … late",
    ],
    [
      "status 5031, status 503.5, status 404-a7, status 900",
      "status …, status …, status …, status …",
    ],
    ["order 404 has the area code 415", "order … has the area code …"],
    ['no customer "status 404" at http://shop/status/404', "no customer … at …"],
  ] as const)
    assert.equal(causeFor(message), cause);
});

test("anything that is thrown has a cause", () => {
  class GatewayError extends Error {}
  assert.deepEqual(causeOf(new GatewayError("down")), { name: "GatewayError", message: "down" });
  assert.deepEqual(causeOf("down"), { name: "Error", message: "down" });
  assert.deepEqual(causeOf({ name: "Plain", message: "x" }), { name: "Plain", message: "x" });
  assert.equal(causeOf(Object.create(null)).name, "Error");
});

const failure = { offset: 17, attempts: 12, sinceMs: 1_700_000_000_000, name: "GatewayError" };
/** Brokers store these strings, so every later version must read them. */
const STORED_NOTES: [string, CommitNote][] = [
  ['{"partitionsAtStart":3}', { partitionsAtStart: 3 }],
  ['{"moldauDeadLetterTopic":true}', { deadLetterTopic: true }],
  [
    '{"moldauCrashes":{"count":3,"suspects":[[17,1]]}}',
    { crashes: { count: 3, suspects: [[17, 1]] } },
  ],
  [
    '{"partitionsAtStart":3,"moldauGivenUp":3,"moldauFailure":{"offset":17,"attempts":12,"sinceMs":1700000000000,"name":"GatewayError","message":"timeout","heldBy":"giveUpMax"}}',
    {
      partitionsAtStart: 3,
      givenUp: 3,
      failure: { ...failure, message: "timeout", heldBy: "giveUpMax" },
    },
  ],
];

test("notes are written and read in their stored form", () => {
  for (const [text, note] of STORED_NOTES) {
    assert.equal(encodeCommitNote(note), text);
    assert.deepEqual([parseCommitNote(text), isCommitNote(text)], [note, true]);
    assert.equal(marksDeadLetterTopic(text), note.deadLetterTopic === true);
  }
  assert.equal(encodeCommitNote({ givenUp: 0 }), undefined);
});

test("the metadata of a program is no note", () => {
  const texts = ["", "{}", "17", '{"failure":{}}', '{"partitionsAtStart":3,"mine":1}'];
  for (const text of [...texts, '{"partitionsAtStart":"3"}', '{"moldauFailure":', null])
    assert.deepEqual([parseCommitNote(text), isCommitNote(text)], [undefined, false]);
  assert.deepEqual(parseCommitNote('{"moldauFailure":{"offset":-1},"moldauLater":1}'), {});
});

test("a note leaves out a failure with any invalid field, and a count that is none", () => {
  const read = (value: unknown) => parseCommitNote(JSON.stringify({ moldauFailure: value }));
  for (const wrong of [-1, 0.5, "1", null, undefined]) {
    for (const field of ["offset", "attempts", "sinceMs"])
      assert.deepEqual(read({ ...failure, [field]: wrong }), {}, `${field}: ${wrong}`);
    assert.deepEqual(parseCommitNote(JSON.stringify({ moldauGivenUp: wrong, moldauLater: 1 })), {});
  }
  const latest = { ...failure, sinceMs: 8.64e15 };
  for (const wrong of [null, { ...failure, name: 7 }, { ...latest, sinceMs: latest.sinceMs + 1 }])
    assert.deepEqual(read(wrong), {});
  assert.deepEqual(read(latest), { failure: latest });
});

test("a note leaves out crashes with any invalid field", () => {
  const lists = [undefined, {}, [17], [[17]], [[-1, 1]], [[17, "1"]]];
  const wrongs = [null, { suspects: [] }, ...lists.map((suspects) => ({ count: 1, suspects }))];
  for (const moldauCrashes of wrongs)
    assert.deepEqual(parseCommitNote(JSON.stringify({ moldauCrashes })), {});
});

test("a failure below the committed offset is over", () => {
  const metadata = encodeCommitNote({ failure });
  assert.deepEqual(failureOfCommit({ offset: 17, metadata }), failure);
  assert.equal(failureOfCommit({ offset: 18, metadata }), undefined);
});

function headersOf(pairs: EntryToWrite["headers"]): LetterHeader[] {
  return pairs.map(([key, value]) => ({ key, value: value === null ? null : Buffer.from(value) }));
}

/** A stored letter whose record was once a request of another group. */
const STORED_LETTER = {
  partition: 1,
  keyBytes: Buffer.from("key"),
  valueBytes: Buffer.from("value"),
  headers: headersOf([
    ["trace", null],
    ["moldau.deadletter.topic", "older"],
    ["moldau.deadletter.action", "rerun"],
    ["moldau.deadletter.topic", "orders"],
    ["moldau.deadletter.partition", "4"],
    ["moldau.deadletter.offset", "17"],
    ["moldau.deadletter.timestamp", "1700000000000"],
    ["moldau.deadletter.group", "billing"],
    ["moldau.deadletter.attempts", "5"],
    ["moldau.deadletter.error", "card 4 declined"],
    ["moldau.deadletter.error.name", "Declined"],
    ["moldau.deadletter.error.stack", "at charge"],
  ]),
};

test("only the last block of headers describes a letter, its request and its marker", () => {
  const letter = readLetterEntry(STORED_LETTER.headers);
  assert.deepEqual(letter, {
    kind: "letter",
    topic: "orders",
    origin: { topic: "orders", partition: 4, offset: 17, timestamp: 1_700_000_000_000 },
    group: "billing",
    attempts: 5,
    part: undefined,
    error: "card 4 declined",
    errorName: "Declined",
    errorStack: "at charge",
    isTruncated: false,
    dueMs: undefined,
    lease: undefined,
  });
  assert.ok(canRunAgain(letter));
  const request = rerunRequestFor(STORED_LETTER);
  const marker = discardMarkerFor(STORED_LETTER);
  const rest = { ...letter, errorStack: undefined };
  assert.deepEqual(readLetterEntry(headersOf(request.headers)), { ...rest, kind: "rerun" });
  assert.deepEqual(readLetterEntry(headersOf(marker.headers)), { ...rest, kind: "discard" });
  assert.deepEqual([request.partition, String(request.value), marker.value], [1, "value", null]);
  assert.equal(readLetterEntry(headersOf([["trace", "1"]])), undefined);
});

test("the request of a moved job says when it is due", () => {
  const stored = headersOf([
    ["moldau.deadletter.topic", "mails"],
    ["moldau.deadletter.attempts", "0"],
    ["moldau.deadletter.due", "1700000120000"],
    ["moldau.deadletter.action", "rerun"],
  ]);
  const request = { kind: "rerun", attempts: 0, dueMs: 1_700_000_120_000 };
  assert.partialDeepStrictEqual(readLetterEntry(stored), request);
});

test("the lease of a running job is a request, and so is its copy", () => {
  for (const lease of ["own", "17"]) {
    const stored = headersOf([
      ["moldau.deadletter.topic", "mails"],
      ["moldau.deadletter.due", "1700000060000"],
      ["moldau.deadletter.lease", lease],
      ["moldau.deadletter.action", "rerun"],
    ]);
    const request = { kind: "rerun", dueMs: 1_700_000_060_000, lease };
    assert.partialDeepStrictEqual(readLetterEntry(stored), request);
  }
});
