import assert from "node:assert/strict";
import { test } from "node:test";
import { newTopic } from "../calls/topics.ts";
import { clusterOptions } from "../cluster/cluster-options.ts";
import { connectOptions } from "../connect.ts";
import { batchesOptions } from "../reading/consumer-arguments.ts";
import { consumeOptions } from "../consumer/consumer-options.ts";
import { workerOptions } from "../worker/worker-options.ts";
import { isKafkaError } from "../errors/errors.ts";
import { producerOptions } from "../producer/producer-options.ts";
import {
  transactionalProducerOptions,
  transactionOptions,
} from "../producer/transactional-producer.ts";
import { shareOptions } from "../share/share-options.ts";
import type { Kind, Named, TypeOf } from "./kind.ts";
import { abortSignal, anyOf, count, duration, flag, listOf, oneOf, text, whole } from "./kinds.ts";
import { meantOptions } from "./other-names.ts";
import { declareData, declareOptions, oneField, without } from "./options.ts";

type Place = "start" | "end" | { readonly time: number } | { readonly last: number };
const place: Kind<Place> = anyOf(
  oneOf("start", "end"),
  oneField({ time: duration(), last: count() }),
);
const readOptions = declareOptions({
  /** A comment. */
  group: text(),
  from: place.or("start"),
  commit: oneOf("processed", "manual"),
  tls: anyOf(flag(), declareOptions({ ca: text(), verifyHost: flag().or(true) })),
  partitions: listOf(whole()),
  waitMs: duration().or(500),
  signal: abortSignal(),
});
interface ReadOptions extends TypeOf<typeof readOptions>, Named {}

/** Reads options without types, as from JavaScript or a file. */
function read(options: unknown): unknown {
  return readOptions.read(options as ReadOptions);
}

/** The message for invalid options. */
function refused(options: unknown): string {
  try {
    read(options);
  } catch (thrown) {
    assert(isKafkaError(thrown));
    assert.equal(thrown.code, "INVALID_ARGUMENT");
    assert.notEqual(thrown.remedy ?? "", "");
    return thrown.message;
  }
  return "nothing";
}

test("missing options have their defaults", () => {
  const defaults = read(undefined);
  assert.deepEqual(defaults, {
    group: undefined,
    from: "start",
    commit: undefined,
    tls: undefined,
    partitions: undefined,
    waitMs: 500,
    signal: undefined,
  });
  assert.deepEqual(read({}), defaults);
  assert.deepEqual(read({ waitMs: undefined, unknown: undefined }), defaults);
});

test("class instances and objects without a prototype are accepted", () => {
  class Settings {
    group = "billing";
    #waitMs = 10;
    get waitMs(): number {
      return this.#waitMs;
    }
    describe(): string {
      return this.group;
    }
  }
  const expected = { ...readOptions.read({}), group: "billing", waitMs: 10 };
  assert.deepEqual(read(new Settings()), expected);
  assert.deepEqual(
    read(Object.assign(Object.create(null), { group: "billing", waitMs: 10 })),
    expected,
  );
  assert.deepEqual(read(Object.create({ group: "billing", waitMs: 10 })), expected);
  assert.equal(
    refused(Object.create({ groupId: "a" })),
    "there is no option groupId; group is meant",
  );
});

test("an unknown option is refused with the closest name", () => {
  const meant: readonly (readonly [options: unknown, message: string])[] = [
    [{ groupId: "a" }, "there is no option groupId; group is meant"],
    [{ "group.id": "a" }, "there is no option group.id; group is meant"],
    [{ gruop: "a" }, "there is no option gruop; group is meant"],
    [{ autoCommit: false }, "there is no option autoCommit; commit is meant"],
    [{ fromBeginning: true }, "there is no option fromBeginning; from is meant"],
    [{ ssl: true }, "there is no option ssl; tls is meant"],
    [{ wait_ms: 5 }, "there is no option wait_ms; waitMs is meant"],
    [{ tls: { caa: "" } }, "there is no option tls.caa; tls.ca is meant"],
    [{ colour: "red" }, "there is no option colour"],
    [{ constructor: 1 }, "there is no option constructor"],
    [JSON.parse('{"__proto__": 1}'), "there is no option __proto__"],
  ];
  for (const [options, message] of meant) assert.equal(refused(options), message);
});

test("a value of the wrong type is refused with the accepted type", () => {
  const wrong: readonly (readonly [options: unknown, message: string])[] = [
    [{ group: 5 }, "group cannot be a number; it takes text"],
    [{ group: null }, "group cannot be null; it takes text"],
    [{ commit: "manually" }, 'commit cannot be "manually"; "manual" is meant'],
    [{ commit: false }, 'commit cannot be false; it takes "processed" or "manual"'],
    [{ waitMs: "5" }, 'waitMs cannot be "5"; it takes milliseconds from 0'],
    [{ waitMs: NaN }, "waitMs cannot be NaN; it takes milliseconds from 0"],
    [{ waitMs: -1 }, "waitMs cannot be -1; it takes milliseconds from 0"],
    [{ partitions: [0, 1.5] }, "partitions[1] cannot be 1.5; it takes a whole number from 0"],
    [{ partitions: 3 }, "partitions cannot be a number; it takes a list: a whole number from 0"],
    [{ from: "begin" }, 'from cannot be "begin"; it takes "start", "end", { time } or { last }'],
    [{ from: { tiem: 1 } }, "there is no option from.tiem; from.time is meant"],
    [{ from: { time: 1, last: 1 } }, "from says time and last; it takes one of time, last"],
    [{ from: {} }, "from says nothing; it takes one of time, last"],
    [{ signal: 1000 }, "signal cannot be a number; it takes an AbortSignal"],
    ["billing", "options cannot be text; it takes { group, from, commit, … }"],
    [null, "options cannot be null; it takes { group, from, commit, … }"],
    [["a"], "options cannot be a list; it takes { group, from, commit, … }"],
  ];
  for (const [options, message] of wrong) assert.equal(refused(options), message);
});

test("a text of the wrong type is not in the message: it may be a password", () => {
  const login = declareOptions({ user: declareOptions({ name: text(), password: text() }) });
  const given: unknown = { user: "ada:secret" };
  assert.throws(() => login.check(given), {
    message: "user cannot be text; it takes { name, password }",
  });
});

test("data may have additional fields, unless one looks like a misspelled missing field", () => {
  const partition = declareData({ topic: text().required(), partition: whole().required() });
  partition.check({ topic: "a", partition: 1, lag: 5 });
  assert.throws(() => partition.check({ topic: "a", partitoin: 1 }), {
    message: "there is no field partitoin; partition is meant",
  });
  assert.throws(() => partition.check({ topic: "a", lag: 5 }), {
    message: "the field partition is missing",
    remedy: "Give partition a whole number from 0.",
  });
});

test("every alias from another client names an existing option", () => {
  const declared = [
    clusterOptions,
    connectOptions,
    consumeOptions,
    workerOptions,
    batchesOptions,
    producerOptions,
    transactionOptions,
    transactionalProducerOptions,
    shareOptions,
    newTopic,
  ];
  const known = new Set(declared.flatMap(({ fields }) => Object.keys(fields)));
  // Options of authentication, records and admin calls.
  const others = [
    "token",
    "username",
    "rejectUnauthorized",
    "topic",
    "partition",
    "value",
    "principal",
  ];
  const items = ["count", "before", "offset", "names", "type"];
  const missing = [...meantOptions()].filter(
    (name) => !known.has(name) && !others.includes(name) && !items.includes(name),
  );
  assert.deepEqual(missing, []);
});

test("a declaration can include fields of another one", () => {
  const fewer = declareOptions({ ...without(readOptions.fields, "group", "tls"), more: flag() });
  const known: TypeOf<typeof fewer> = { waitMs: 5, more: true };
  assert.equal(fewer.read(known).waitMs, 5);
  // @ts-expect-error the type has lost it, too
  assert.throws(() => fewer.read({ group: "a" }), { message: /there is no option group/ });
});
