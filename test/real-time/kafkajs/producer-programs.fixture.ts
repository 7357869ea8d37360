// Runs programs of producers, transactions and admins on both libraries. The rule: the drop-in never gives up where
// kafkajs continues, except that a transaction with a failed call can only be aborted.

import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { inspect } from "node:util";
import kafkajs from "kafkajs";
import * as dropIn from "../../../src/libraries/kafkajs/index.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { testBroker, type TestBroker } from "../../../src/testing/index.ts";
import { DisturbedMachine, useMachineTime } from "./disturbed-machine.fixture.ts";
import { libraryNames, type LibraryName } from "./libraries.fixture.ts";
import {
  adminCalls,
  adminRequests,
  BATCH_BYTES_MAX,
  consumerCalls,
  plainSends,
  sends,
  sendsToMissingPartitions,
  TOPIC,
  transactionCalls,
  type Call,
} from "./producer-programs.calls.fixture.ts";

type Client = Pick<kafkajs.Producer, "connect" | "disconnect">;
type Step = () => Promise<unknown>;

/** When a program makes its calls. */
const moments = {
  unconnected: (_connect, calls) => calls(),
  connecting: (connect, calls) => Promise.all([connect(), calls()]),
  connected: (connect, calls) => connect().then(calls),
  beforeDisconnect: (connect, calls, disconnect) =>
    connect().then(() => Promise.all([calls(), disconnect()])),
  disconnecting: (connect, calls, disconnect) =>
    connect().then(() => Promise.all([disconnect(), calls()])),
  disconnected: (connect, calls, disconnect) => connect().then(disconnect).then(calls),
  reconnected: (connect, calls, disconnect) => connect().then(disconnect).then(connect).then(calls),
  interrupted: (connect, calls, disconnect) => Promise.all([connect(), disconnect()]).then(calls),
} satisfies Record<string, (connect: Step, calls: Step, disconnect: Step) => Promise<unknown>>;

/** What happens right after a program has made its calls. */
const faults = {
  none: () => undefined,
  freeze: (machine) => machine.freeze(45_000),
  laterFreeze: (machine) => nodeClock.defer(() => machine.freeze(600_000)),
  clockBack: (machine) => void (machine.wallOffsetMs -= 3_600_000),
  outage: (machine) => machine.outage(2),
  freezeInOutage(machine) {
    machine.outage(2);
    nodeClock.defer(() => machine.freeze(45_000));
  },
  silence: (machine) => machine.silence(2),
  refusals: (_machine, broker, client) =>
    broker.faults.answer("Produce", "NOT_ENOUGH_REPLICAS", { client, times: 2 }),
  lostResponse: (_machine, broker, client) => broker.faults.loseAnswer("Produce", { client }),
} satisfies Record<string, (machine: DisturbedMachine, broker: TestBroker, client: string) => void>;

export interface Program {
  /** `commit` and `abort` make their calls in a transaction, and then end it in this way. */
  readonly kind: "producer" | "idempotent" | "commit" | "abort" | "admin" | "consumer";
  readonly moment: keyof typeof moments;
  readonly fault: keyof typeof faults;
  /** The calls of a round are concurrent. */
  readonly rounds: readonly (readonly Call[])[];
}

/** Programs that make each call once, without faults. */
export function everyCall(): Program[] {
  const lists = [
    ["producer", sends],
    ...transactionCalls.map((call) => ["commit", [call]] as const),
    ["admin", adminCalls],
    ["consumer", consumerCalls],
  ] as const;
  return lists.map(([kind, calls]) => ({
    kind,
    moment: "connected",
    fault: "none",
    rounds: calls.map((call) => [call]),
  }));
}

/** A program of each kind whose first call is pending during a freeze. */
export function frozenCalls(): Program[] {
  return (["producer", "commit", "admin"] as const).map((kind) => ({
    kind,
    moment: "connected",
    fault: "laterFreeze",
    rounds: [(kind === "admin" ? adminRequests : plainSends).slice(0, 1)],
  }));
}

/** Each run of 72 seeds has every pair of a moment and a fault. */
export function generate(seed: number): Program {
  const random = new SimRandom(seed);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  const inTurn = <T extends object>(table: T) =>
    Object.keys(table)[seed % Object.keys(table).length] as keyof T;
  const kind = pick([
    "producer",
    "producer",
    "idempotent",
    "commit",
    "commit",
    "abort",
    "admin",
  ] as const);
  const odd = kind === "commit" || kind === "abort" ? transactionCalls : sends;
  const call = (): Call => pick(kind === "admin" ? adminRequests : pick([plainSends, odd]));
  const round = (): Call[] => Array.from({ length: 1 + random.below(4) }, call);
  return { kind, moment: inTurn(moments), fault: inTurn(faults), rounds: [round(), round()] };
}

/** kafkajs never settles some calls whose connection is closed under them. */
const KAFKAJS_STALL_MS = 10_000;
const PROGRAMS_AT_ONCE = 8;

/** The error of each call that has ended, by its label; `undefined` if it resolved. */
type Outcomes = Map<string, Error | undefined>;

function named(value: unknown, name: string): unknown {
  if (value === "$") return name;
  if (Array.isArray(value)) return value.map((item) => named(item, name));
  if (typeof value !== "object" || value === null || value instanceof Date) return value;
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, named(field, name)]));
}

function clientOf(kafka: kafkajs.Kafka, { kind }: Program, name: string): Client {
  if (kind === "admin") return kafka.admin();
  if (kind === "consumer") return kafka.consumer({ groupId: name });
  return kafka.producer({
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
    allowAutoTopicCreation: false,
    idempotent: kind === "idempotent",
    transactionalId: name,
  });
}

async function run(
  broker: TestBroker,
  library: LibraryName,
  program: Program,
  id: number,
): Promise<Outcomes> {
  const machine = new DisturbedMachine();
  const name = `${library}-${id}`;
  const config = {
    brokers: broker.bootstrap.split(","),
    clientId: name,
    logLevel: kafkajs.logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { retries: 5, initialRetryTime: 5, multiplier: 2 },
    socketFactory: machine.socketFactory,
  };
  const kafka =
    library === "kafkajs" ? new kafkajs.Kafka(config) : new dropIn.Kafka(config, machine.platform);
  const client = clientOf(kafka, program, name);
  const outcomes: Outcomes = new Map();
  const invoke = async (
    target: object,
    [method, ...values]: Call,
    label = method,
  ): Promise<unknown> => {
    try {
      const given = values.map((value) => named(value, `${name}-${label}`));
      const result: unknown = await Reflect.apply(Reflect.get(target, method), target, given);
      outcomes.set(label, undefined);
      return result;
    } catch (thrown) {
      outcomes.set(label, thrown as Error);
      return undefined;
    }
  };
  const calls = async (): Promise<void> => {
    const isTransaction = program.kind === "commit" || program.kind === "abort";
    const target = isTransaction ? await invoke(client, ["transaction"]) : client;
    if (!target) return;
    for (const [at, round] of program.rounds.entries()) {
      const made = round.map((call, place) => invoke(target, call, `${at}.${place}`));
      if (at === 0) faults[program.fault](machine, broker, name);
      await Promise.all(made);
    }
    if (isTransaction) await invoke(target, [program.kind]);
  };
  const stalled = Promise.withResolvers<void>();
  const mayStall = library === "kafkajs" && !isCalm(program);
  const timer = mayStall ? nodeClock.setTimer(KAFKAJS_STALL_MS, stalled.resolve) : undefined;
  const ended = machine.run(async () => {
    await moments[program.moment](
      () => invoke(client, ["connect"]),
      calls,
      () => invoke(client, ["disconnect"]),
    );
    await client.disconnect();
  });
  await Promise.race([ended, stalled.promise]);
  timer?.cancel();
  machine.outage(Infinity);
  return new Map(outcomes);
}

/** Whether no race decides with which error a call fails. In kafkajs concurrent calls share the error of a topic. */
function isCalm({ fault, moment, rounds }: Program): boolean {
  return fault === "none" && moment === "connected" && rounds.every((round) => round.length === 1);
}

/** The committed records of each call, by its name. */
async function recordsOf(broker: TestBroker): Promise<(name: string) => string[]> {
  // kafkajs leaves transactions open, which would hide later records.
  const kafka = await broker.connect();
  for (const { transactionalId, state } of await kafka.admin.listTransactions()) {
    if (state !== "Empty" && !state.startsWith("Complete"))
      await kafka.transaction(transactionalId, () => undefined);
  }
  const byName = Map.groupBy(await broker.topic(TOPIC).records(), ({ value }) => String(value));
  return (name) =>
    (byName.get(name) ?? []).map(({ partition, key, headers }) => {
      const fields = [...headers].map(
        (header) => `${header.key}=${String(header.value).slice(0, 9)}`,
      );
      return `${partition} ${String(key)} ${fields.join()}`;
    });
}

function* breaches(
  program: Program,
  id: number,
  [theirs, ours]: readonly Outcomes[],
  written: (name: string) => string[],
): Generator<string> {
  const textOf = (error: Error): string =>
    `${error.name} ${Reflect.get(error, "type")} ${error.message}`.replaceAll(
      /(kafkajs|moldau)-/g,
      "",
    );
  const hasResolved = (outcomes: Outcomes, label: string): boolean =>
    outcomes.has(label) && outcomes.get(label) === undefined;
  const isRefusal = (error: Error | undefined): boolean =>
    error?.message.startsWith("The transaction can only be aborted") === true;
  const errors = [...ours!.values()].filter((error) => error !== undefined);
  const isIncomplete = errors.some(isRefusal);
  if (isIncomplete && errors.every(isRefusal))
    yield `program ${id} refused its transaction, although no call had failed`;
  for (const [label, expected] of theirs!) {
    const [round, place] = label.split(".").map(Number);
    const made = program.rounds[round!]?.[place!];
    const call = inspect(made ?? label, {
      depth: 6,
      compact: true,
      breakLength: Infinity,
      maxStringLength: 20,
    });
    const where = `program ${id} (${program.kind}, ${program.moment}, ${program.fault}) ${call}`;
    const records = written(`moldau-${id}-${label}`);
    if (made !== undefined && sendsToMissingPartitions.includes(made)) {
      if (hasResolved(ours!, label) || records.length > 0) yield `${where} was not refused`;
      continue;
    }
    const error = ours!.get(label);
    if (isIncomplete && records.length > 0) yield `${where} was committed beside a failed call`;
    if (isRefusal(error)) continue;
    if (expected === undefined && !hasResolved(ours!, label))
      yield `${where} gave up: ${error?.message}`;
    if (isCalm(program) && expected && error && !textOf(error).startsWith(textOf(expected))) {
      yield `${where} failed with "${textOf(error)}" instead of "${textOf(expected)}"`;
    }
    if (new Set(records).size < records.length && !call.includes("acks"))
      yield `${where} wrote twice`;
    if (program.kind === "abort" && records.length > 0) yield `${where} was not aborted`;
    const missing = written(`kafkajs-${id}-${label}`).filter((record) => !records.includes(record));
    if (expected === undefined && missing.length > 0 && !isIncomplete)
      yield `${where} did not write ${missing.join()}`;
  }
}

/** Runs each program on both libraries against two brokers, and fails with all breaches of the rule. */
export async function comparePrograms(t: TestContext, programs: readonly Program[]): Promise<void> {
  await using broker = await testBroker({ network: "tcp", brokers: 2 });
  useMachineTime(t);
  const kafka = await broker.connect();
  const config = {
    "max.message.bytes": BATCH_BYTES_MAX,
    "cleanup.policy": "compact",
    "min.insync.replicas": 1,
  };
  await kafka.admin.createTopic({ name: TOPIC, assignments: [[1], [2]], config });
  // These calls create the topics of the coordinators.
  await kafka.admin.groupOffsets("first");
  await kafka.transaction("first", () => undefined);
  const outcomes: Outcomes[][] = [];
  const queue = programs.entries();
  const runners = Array.from({ length: PROGRAMS_AT_ONCE }, async () => {
    for (const [id, program] of queue) {
      outcomes[id] = await Promise.all(
        libraryNames.map((library) => run(broker, library, program, id)),
      );
    }
  });
  await Promise.all(runners);
  const written = await recordsOf(broker);
  assert.ok(
    programs.some((_, id) => written(`kafkajs-${id}-0.0`).length > 0),
    "kafkajs must write records",
  );
  const found = programs.flatMap((program, id) => [
    ...breaches(program, id, outcomes[id]!, written),
  ]);
  assert.ok(found.length === 0, `${found.length} breaches of the rule:\n${found.join("\n")}`);
}
