import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { Deadline } from "../../cluster/deadline.ts";
import { brokerError, clientError, KafkaError } from "../../errors/errors.ts";
import { resolveOptions } from "../producer-options.ts";
import {
  ScriptedCoordinator,
  type CodeName,
  type Script,
} from "../scripted-coordinator.fixture.ts";
import type { TransactionVersion } from "./transaction-coordinator.ts";
import { TransactionManager, type TransactionState } from "./transaction-manager.ts";

const member = { group: "g", memberId: "m", generationId: 9, instanceId: null };
const offsets = [{ topic: "t", partition: 0, offset: 10, leaderEpoch: 2 }];
const lost = brokerError(ErrorCode.INVALID_RECORD, { topic: "t" });
const forbidden = brokerError(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, { topic: "t" });

interface Scene {
  readonly broker: ScriptedCoordinator;
  readonly manager: TransactionManager;
  readonly deadline: Deadline;
  /** How often the sender was woken since the last look. */
  readonly takeChanges: () => number;
}

interface Start {
  readonly version?: TransactionVersion;
  readonly versionMax?: TransactionVersion;
  readonly state: TransactionState;
  /** Whether the transaction has written to a partition. */
  readonly hasWritten?: boolean;
}

async function reach({ broker, manager, deadline }: Scene, start: Start): Promise<void> {
  const { state, hasWritten = false } = start;
  if (state === "new") return;
  await manager.init(deadline);
  if (state === "ready") return;
  manager.begin();
  if (hasWritten && !manager.mayWrite("t", 0)) await broker.pass();
  if (state === "broken") manager.refused(lost);
  if (state === "committing") manager.beginCommit();
  if (state === "aborting") manager.beginAbort();
  if (state === "fatal") manager.gaveUp(forbidden);
}

function managerTest(
  name: string,
  start: Start,
  work: (scene: Scene) => Promise<void> | void,
): void {
  test(name, () =>
    ScriptedCoordinator.run(async (broker) => {
      broker.level = start.version ?? 2;
      const cluster = await broker.connect();
      const options = resolveOptions({ blockTimeoutMs: 2_000 }, 30_000);
      const own = {
        transactionalId: "id",
        timeoutMs: 60_000,
        options,
        versionMax: start.versionMax,
      };
      const changes: true[] = [];
      const manager = new TransactionManager(cluster, own, () => changes.push(true));
      const deadline = cluster.deadline({ timeoutMs: 5_000 });
      const scene = { broker, manager, deadline, takeChanges: () => changes.splice(0).length };
      await reach(scene, start);
      assert.equal(manager.state, start.state);
      broker.takeAsked();
      scene.takeChanges();
      await work(scene);
    }),
  );
}

/** The code of the error of a call, or `ok`. */
async function outcomeOf(call: () => unknown): Promise<string> {
  try {
    await call();
    return "ok";
  } catch (thrown) {
    assert.ok(thrown instanceof KafkaError, String(thrown));
    return thrown.code;
  }
}

// States

const events = {
  begin: (manager: TransactionManager) => manager.begin(),
  commit: (manager: TransactionManager) => manager.beginCommit(),
  abort: (manager: TransactionManager) => manager.beginAbort(),
  "a refused record": (manager: TransactionManager) => manager.refused(lost),
  "a failed batch": (manager: TransactionManager) => manager.gaveUp(lost),
  "a fatal error": (manager: TransactionManager) => manager.gaveUp(forbidden),
};
const NO = "INVALID_TXN_STATE";

/** The next state or the error, for each of the events above. */
const outcomes = {
  new: [NO, NO, NO, "new", "new", "new"],
  ready: ["open", NO, NO, "ready", "ready", "ready"],
  open: [NO, "committing", "aborting", "broken", "broken", "fatal"],
  broken: [NO, "TRANSACTION_ABORTED", "aborting", "broken", "broken", "broken"],
  committing: [NO, NO, NO, "broken", "broken", "fatal"],
  aborting: [NO, NO, NO, "aborting", "aborting", "aborting"],
  fatal: [NO, NO, NO, "fatal", "fatal", "fatal"],
};

for (const [state, row] of Object.entries(outcomes) as [TransactionState, string[]][]) {
  for (const [index, [event, apply]] of Object.entries(events).entries()) {
    managerTest(`${event} in state ${state}: ${row[index]}`, { state }, async (scene) => {
      const { manager, takeChanges } = scene;
      const outcome = await outcomeOf(() => apply(manager));
      assert.equal(outcome === "ok" ? manager.state : outcome, row[index]);
      if (outcome !== "ok") assert.equal(manager.state, state);
      const hasFailed = manager.state !== state && ["broken", "fatal"].includes(manager.state);
      assert.equal(takeChanges(), hasFailed ? 1 : 0, "the sender fails the other records");
      if (outcome !== NO) return;
      assert.throws(() => apply(manager), {
        message: `transactional id id: a transaction that is ${state} cannot ${event}`,
        context: { transactionalId: "id" },
      });
    });
  }
}

const noTransaction = [NO, "transactional id id: there is no open transaction"] as const;
for (const [state, mayWrite, isUnwritable, [code, message]] of [
  ["new", false, false, noTransaction],
  ["ready", false, false, noTransaction],
  ["open", true, false, noTransaction],
  ["committing", true, false, noTransaction],
  [
    "aborting",
    false,
    true,
    ["TRANSACTION_ABORTED", "transactional id id: the transaction was aborted"],
  ],
  [
    "broken",
    false,
    true,
    [
      "TRANSACTION_ABORTED",
      `transactional id id: the transaction can only be aborted: ${lost.message}`,
    ],
  ],
  ["fatal", false, true, [forbidden.code, forbidden.message]],
] as const) {
  const fate = mayWrite ? "are written" : isUnwritable ? "fail" : "wait";
  managerTest(`in state ${state} buffered records ${fate}`, { state }, async (scene) => {
    const { manager, broker, deadline } = scene;
    assert.equal(manager.mayWrite("t", 0), mayWrite);
    const error = manager.brokenError() as KafkaError;
    assert.deepEqual([error.code, error.message], [code, message]);
    if (state !== "aborting") assert.equal(error.context.transactionalId, "id");
    assert.equal(manager.unwritableReason?.message, isUnwritable ? message : undefined);
    const outcome = await outcomeOf(() => manager.commitOffsets(member, offsets, deadline));
    assert.equal(outcome, state === "open" ? "ok" : code);
    assert.deepEqual(broker.takeAsked(), state === "open" ? ["TxnOffsetCommit"] : []);
  });
}

for (const error of [
  ...(
    [
      "TRANSACTION_COORDINATOR_FENCED",
      "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
      "CLUSTER_AUTHORIZATION_FAILED",
      "INVALID_TRANSACTION_TIMEOUT",
      "UNSUPPORTED_VERSION",
      "UNSUPPORTED_FOR_MESSAGE_FORMAT",
    ] as const
  ).map((name) => brokerError(ErrorCode[name], { topic: "t" })),
  clientError("UNSUPPORTED_API", "not served"),
  clientError("CLOSED", "closed"),
  new Error("the codec has no memory"),
]) {
  const name = `a transaction is not committed if a batch fails during the commit with ${error.message}`;
  managerTest(
    name,
    { state: "committing", hasWritten: true },
    async ({ manager, broker, deadline }) => {
      manager.gaveUp(error);
      const { fatal } = manager;
      assert.deepEqual([manager.state, manager.cause], ["fatal", fatal]);
      await assert.rejects(manager.end(true, deadline), (thrown) => thrown === fatal);
      await assert.rejects(manager.init(deadline), (thrown) => thrown === fatal);
      assert.deepEqual(broker.takeAsked(), []);
      if (!(error instanceof KafkaError)) return assert.equal(fatal, error);
      const { code, errorCode, message, remedy } = error;
      const context = { ...error.context, transactionalId: "id" };
      const expected = { code, errorCode, message, remedy, context, cause: error };
      assert.throws(() => assert.fail(fatal), { ...expected, fatal: true, retriable: false });
    },
  );
}

managerTest(
  "the first error stays the cause, until the next transaction",
  { state: "open" },
  async ({ manager, deadline }) => {
    manager.gaveUp(lost);
    manager.beginAbort();
    assert.deepEqual([manager.cause, manager.brokenError().cause], [lost, lost]);
    assert.match(manager.brokenError().message, /can only be aborted/);
    await manager.end(false, deadline);
    manager.begin();
    assert.equal(manager.cause, undefined);
  },
);

// The identity

for (const [version, versionMax, addsImplicitly] of [
  [1, 2, false],
  [2, 1, false],
  [2, 2, true],
] as const) {
  const name = `version ${version} at the broker, at most ${versionMax}: writing ${addsImplicitly ? "adds" : "does not add"} a partition`;
  managerTest(
    name,
    { state: "new", version, versionMax },
    async ({ manager, broker, deadline, takeChanges }) => {
      await manager.init(deadline);
      await manager.init(deadline);
      assert.deepEqual([manager.state, manager.addsImplicitly], ["ready", addsImplicitly]);
      assert.deepEqual([manager.isIdempotent, manager.isTransactional], [true, true]);
      assert.deepEqual([broker.takeAsked(), takeChanges()], [["InitProducerId"], 1]);
    },
  );
}

for (const [reply, code, state] of [
  ["INVALID_TRANSACTION_TIMEOUT", "INVALID_TRANSACTION_TIMEOUT", "fatal"],
  ["INVALID_PRODUCER_EPOCH", "PRODUCER_FENCED", "fatal"],
  ["silent", "TIMED_OUT", "new"],
] as const) {
  managerTest(
    `InitProducerId ${reply} leaves state ${state}`,
    { state: "new" },
    async ({ manager, broker, deadline }) => {
      broker.plan({ InitProducerId: [reply] });
      assert.deepEqual(
        [await outcomeOf(() => manager.init(deadline)), manager.state],
        [code, state],
      );
    },
  );
}

// Partitions and offsets

managerTest(
  "version 1 adds each partition once in each transaction, before it is written",
  { state: "open", version: 1 },
  async (scene) => {
    const { manager, broker, deadline, takeChanges } = scene;
    const mayWrite = () => [
      manager.mayWrite("t", 0),
      manager.mayWrite("t", 1),
      manager.mayWrite("u", 0),
    ];
    for (let round = 0; round < 2; round++) {
      assert.deepEqual([...mayWrite(), ...mayWrite()].includes(true), false);
      await broker.pass();
      assert.deepEqual(mayWrite(), [true, true, true]);
      assert.partialDeepStrictEqual(broker.last("v3AndBelowTopics"), {
        v3AndBelowTopics: [
          { name: "t", partitions: [0, 1] },
          { name: "u", partitions: [0] },
        ],
      });
      assert.equal(takeChanges(), 1);
      manager.beginCommit();
      await manager.end(true, deadline);
      assert.deepEqual(broker.takeAsked(), ["AddPartitionsToTxn", "EndTxn"]);
      manager.begin();
    }
  },
);

for (const [then, reply, asked] of [
  ["goes on", "NONE", 3],
  ["is aborted", "NONE", 2],
  ["is closed", "NONE", 2],
  ["goes on", "TOPIC_AUTHORIZATION_FAILED", 2],
] as const) {
  const name = `a partition that is wanted while another one is added with ${reply} is ${asked === 3 ? "" : "not "}added if the transaction ${then}`;
  managerTest(name, { state: "open", version: 1 }, async ({ manager, broker }) => {
    broker.plan({ AddPartitionsToTxn: ["CONCURRENT_TRANSACTIONS", reply] });
    manager.mayWrite("t", 0);
    await broker.pass();
    manager.mayWrite("t", 1);
    if (then === "is aborted") manager.beginAbort();
    if (then === "is closed") manager.close();
    await broker.pass(1_000);
    assert.equal(broker.requests.length, asked);
  });
}

for (const [before, reply, state] of [
  ["open", "TOPIC_AUTHORIZATION_FAILED", "broken"],
  ["open", "TRANSACTION_ABORTABLE", "broken"],
  ["open", "silent", "broken"],
  ["open", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "fatal"],
  ["committing", "TOPIC_AUTHORIZATION_FAILED", "broken"],
  ["broken", "TOPIC_AUTHORIZATION_FAILED", "broken"],
  ["broken", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "fatal"],
  ["aborting", "TOPIC_AUTHORIZATION_FAILED", "aborting"],
  ["aborting", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "fatal"],
  ["fatal", "TOPIC_AUTHORIZATION_FAILED", "fatal"],
  ["fatal", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "fatal"],
] as const) {
  managerTest(
    `AddPartitionsToTxn ${reply} in state ${before} leaves state ${state}`,
    { state: "open", version: 1 },
    async ({ manager, broker }) => {
      broker.plan({ AddPartitionsToTxn: ["CONCURRENT_TRANSACTIONS", reply] });
      manager.mayWrite("t", 0);
      await broker.pass();
      if (before === "committing") manager.beginCommit();
      if (before === "aborting") manager.beginAbort();
      if (before === "broken") manager.refused(lost);
      if (before === "fatal") manager.gaveUp(forbidden);
      const { cause } = manager;
      // The request has the producer's blockTimeoutMs.
      await broker.pass(2_100);
      assert.deepEqual([manager.state, manager.mayWrite("t", 0)], [state, false]);
      if (cause !== undefined && state === before) assert.equal(manager.cause, cause);
    },
  );
}

managerTest(
  "a commit waits for the partition that is being added, and fails with it",
  { state: "committing", version: 1 },
  async ({ manager, broker, deadline }) => {
    broker.plan({ AddPartitionsToTxn: ["TOPIC_AUTHORIZATION_FAILED"] });
    manager.mayWrite("t", 0);
    await assert.rejects(manager.end(true, deadline), { code: "TRANSACTION_ABORTED" });
    assert.deepEqual(broker.takeAsked(), ["AddPartitionsToTxn"]);
  },
);

for (const [version, api, reply, state, asked] of [
  [1, "TxnOffsetCommit", "NONE", "open", ["AddOffsetsToTxn", "TxnOffsetCommit"]],
  [2, "TxnOffsetCommit", "NONE", "open", ["TxnOffsetCommit"]],
  [1, "AddOffsetsToTxn", "GROUP_AUTHORIZATION_FAILED", "broken", ["AddOffsetsToTxn"]],
  [2, "TxnOffsetCommit", "ILLEGAL_GENERATION", "broken", ["TxnOffsetCommit"]],
  [2, "TxnOffsetCommit", "FENCED_INSTANCE_ID", "broken", ["TxnOffsetCommit"]],
  [2, "TxnOffsetCommit", "UNSUPPORTED_FOR_MESSAGE_FORMAT", "fatal", ["TxnOffsetCommit"]],
] satisfies [TransactionVersion, string, CodeName, TransactionState, string[]][]) {
  managerTest(
    `offsets in version ${version}, ${api} ${reply}: ${state}`,
    { state: "open", version },
    async ({ manager, broker, deadline }) => {
      broker.plan({ [api]: [reply] });
      const outcome = await outcomeOf(() => manager.commitOffsets(member, offsets, deadline));
      assert.deepEqual([outcome, manager.state], [reply === "NONE" ? "ok" : reply, state]);
      assert.deepEqual(broker.takeAsked(), asked);
      if (state === "fatal") return;
      manager.beginAbort();
      await manager.end(false, deadline);
      assert.equal(broker.takeAsked()[0], "EndTxn", "a transaction with offsets alone is ended");
    },
  );
}

// The end

const [END, INIT] = ["EndTxn", "InitProducerId"];
const fenced = { EndTxn: ["PRODUCER_FENCED"] } as const;
const forgotten = { EndTxn: ["INVALID_PRODUCER_ID_MAPPING"] } as const;
const replaced = { InitProducerId: ["PRODUCER_FENCED"] } as const;

/** Version, state before the end, whether it has written, replies → outcome, state, requests, epoch. */
const ends: [
  TransactionVersion,
  TransactionState,
  boolean,
  Script,
  string,
  TransactionState,
  string[],
  number,
][] = [
  [1, "committing", true, {}, "ok", "ready", [END], 0],
  [2, "committing", true, {}, "ok", "ready", [END], 1],
  [1, "committing", false, {}, "ok", "ready", [], 0],
  [2, "aborting", false, {}, "ok", "ready", [], 0],
  [1, "aborting", true, {}, "ok", "ready", [END], 0],
  [1, "broken", true, {}, "ok", "ready", [END, INIT], 1],
  [1, "broken", false, {}, "ok", "ready", [INIT], 1],
  [2, "broken", true, {}, "ok", "ready", [END], 1],
  [2, "broken", false, {}, "ok", "ready", [], 0],
  [
    2,
    "committing",
    true,
    { EndTxn: ["TRANSACTION_ABORTABLE"] },
    "TRANSACTION_ABORTED",
    "broken",
    [END],
    0,
  ],
  [
    2,
    "aborting",
    true,
    { EndTxn: ["TRANSACTION_ABORTABLE"] },
    "TRANSACTION_ABORTABLE",
    "fatal",
    [END],
    0,
  ],
  [1, "committing", true, { EndTxn: [NO] }, NO, "fatal", [END], 0],
  [2, "committing", true, { EndTxn: [NO] }, NO, "fatal", [END], 0],
  [1, "aborting", true, { EndTxn: [NO] }, NO, "fatal", [END], 0],
  [2, "aborting", true, { EndTxn: ["silent"] }, "TIMED_OUT", "fatal", [END], 0],
  [2, "committing", true, fenced, "TRANSACTION_ABORTED", "broken", [END, INIT], 1],
  [2, "committing", true, forgotten, "TRANSACTION_ABORTED", "broken", [END, INIT], 1],
  [2, "aborting", true, fenced, "ok", "ready", [END, INIT], 1],
  [2, "committing", true, { ...fenced, ...replaced }, "PRODUCER_FENCED", "fatal", [END, INIT], 0],
  [2, "aborting", true, { ...forgotten, ...replaced }, "PRODUCER_FENCED", "fatal", [END, INIT], 0],
  [
    2,
    "aborting",
    true,
    { ...fenced, InitProducerId: ["silent"] },
    "TIMED_OUT",
    "fatal",
    [END, INIT],
    0,
  ],
];

for (const [version, before, hasWritten, script, ...expected] of ends) {
  const replies = Object.entries(script).map(([api, [reply]]) => `, ${api} ${String(reply)}`);
  const what = `${hasWritten ? "a" : "an empty"} transaction that is ${before}${replies.join("")}`;
  const name = `version ${version}, the end of ${what}: ${expected[0]}, ${expected[1]}`;
  managerTest(
    name,
    { state: before, version, hasWritten },
    async ({ manager, broker, deadline }) => {
      broker.plan(script);
      if (before === "broken") manager.beginAbort();
      const outcome = await outcomeOf(() => manager.end(before === "committing", deadline));
      const epoch = manager.current?.producerEpoch;
      assert.deepEqual([outcome, manager.state, broker.takeAsked(), epoch], expected);
      if (outcome !== "ok") return;
      manager.begin();
      manager.beginCommit();
      await manager.end(true, deadline);
      assert.deepEqual(broker.takeAsked(), [], "nothing is left for the next transaction");
    },
  );
}

for (const version of [1, 2] as const) {
  const asked = version === 1 ? [END, INIT] : [END];
  managerTest(
    `version ${version} has a new epoch after a batch fails during the abort`,
    { state: "aborting", version, hasWritten: true },
    async ({ manager, broker, deadline }) => {
      manager.gaveUp(lost);
      await manager.end(false, deadline);
      assert.deepEqual([broker.takeAsked(), manager.current?.producerEpoch], [asked, 1]);
    },
  );
}

for (const [added, reply, outcome] of [
  ["nothing", NO, "ok"],
  ["nothing", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"],
  ["a group", NO, NO],
] as const) {
  managerTest(
    `EndTxn ${reply} for an abort after ${added} was added: ${outcome}`,
    { state: "committing", version: 1, hasWritten: true },
    async ({ manager, broker, deadline }) => {
      await manager.end(true, deadline);
      manager.begin();
      broker.plan({ AddPartitionsToTxn: ["TOPIC_AUTHORIZATION_FAILED"], EndTxn: [reply] });
      if (added === "a group") await manager.commitOffsets(member, offsets, deadline);
      manager.mayWrite("t", 0);
      await broker.pass();
      manager.beginAbort();
      assert.equal(await outcomeOf(() => manager.end(false, deadline)), outcome);
    },
  );
}

managerTest(
  "a transaction that the coordinator has aborted is not aborted again",
  { state: "committing", hasWritten: true },
  async ({ manager, broker, deadline }) => {
    broker.plan(fenced);
    await assert.rejects(manager.end(true, deadline));
    assert.deepEqual(broker.last("producerId", "producerEpoch"), {
      producerId: 7,
      producerEpoch: 0,
    });
    assert.throws(() => assert.fail(manager.cause), {
      code: "TRANSACTION_ABORTABLE",
      message: "transactional id id: the transaction was open for too long and has been aborted",
      remedy: /transactionTimeoutMs/,
      context: { transactionalId: "id" },
    });
    broker.takeAsked();
    manager.beginAbort();
    await manager.end(false, deadline);
    assert.deepEqual([broker.takeAsked(), manager.state], [[], "ready"]);
  },
);

for (const [script, api] of [
  [fenced, END],
  [forgotten, INIT],
] as const) {
  managerTest(
    `after ${script.EndTxn[0]} a fenced producer names ${api}`,
    { state: "committing", hasWritten: true },
    async ({ manager, broker, deadline }) => {
      broker.plan({ ...script, ...replaced });
      await assert.rejects(
        manager.end(true, deadline),
        ({ context }: KafkaError) => context.api === api,
      );
    },
  );
}

for (const [state, reply, isUnknown] of [
  ["committing", "silent", true],
  ["committing", NO, false],
  ["aborting", "silent", false],
] as const) {
  managerTest(
    `EndTxn ${reply} while ${state}: the error ${isUnknown ? "says" : "does not say"} that the outcome is unknown`,
    { state, hasWritten: true },
    async ({ manager, broker, deadline }) => {
      broker.plan({ EndTxn: [reply] });
      await assert.rejects(manager.end(state === "committing", deadline), (error: KafkaError) => {
        const unknown =
          "transactional id id: it is unknown whether the transaction was committed: not done";
        assert.equal(error.message.includes("unknown"), isUnknown);
        assert.equal(error.message.startsWith(unknown), isUnknown);
        assert.equal(error.remedy?.includes("read what was written") ?? false, isUnknown);
        return error.fatal && !error.retriable;
      });
    },
  );
}

managerTest(
  "closing ends the connection to the coordinator",
  { state: "ready" },
  async ({ manager, broker }) => {
    const { length } = broker.broker.connections;
    manager.close();
    await broker.pass();
    assert.equal(broker.broker.connections.length, length - 1);
  },
);

managerTest(
  "the outcome of a cancelled commit is unknown",
  { state: "committing", hasWritten: true },
  async ({ manager, broker, deadline }) => {
    broker.plan({ EndTxn: ["silent"] });
    const stop = new AbortController();
    const ending = manager.end(true, new Deadline(deadline.clock, 5_000, stop.signal));
    deadline.clock.setTimer(100, () => stop.abort());
    await assert.rejects(ending, {
      code: "CANCELLED",
      fatal: true,
      message: /it is unknown whether/,
    });
  },
);

managerTest(
  "version 2 needs no new epoch for a batch that was never sent",
  { state: "open" },
  async ({ manager, broker, deadline }) => {
    manager.gaveUp(lost);
    manager.beginAbort();
    await manager.end(false, deadline);
    assert.deepEqual(broker.takeAsked(), []);
  },
);
