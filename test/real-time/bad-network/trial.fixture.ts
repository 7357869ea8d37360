/** Runs a new deployment through one fault. */
import * as fs from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { root } from "../cli/process.fixture.ts";
import { until } from "../docker/container-host.fixture.ts";
import { Deployment } from "./deployment.fixture.ts";
import type { Fault, Scene } from "./faults.fixture.ts";
import { INSTANCES, Network, type InstanceName } from "./network.fixture.ts";
import { Observer } from "./observer.fixture.ts";
import { compareOutputs } from "./outputs.fixture.ts";
import { PROMPT_MS, Rules } from "./rules.fixture.ts";
import { ACCOUNTS, PARTITIONS, PARTS } from "./shop.fixture.ts";
import type { Timeline } from "./timeline.fixture.ts";

const LOOK_MS = 500;
/** The service must work for this long before the fault begins or ends. */
const STEADY_MS = 4_000;
/** An instance asks for one account each second, so this time has a query for each. */
const QUERY_ROUND_MS = 6_000;

export interface Verdict {
  readonly violations: readonly string[];
  /** How long the fault lasted with all its steps, and the longest delay of each part. */
  readonly cells: readonly string[];
}

/** Waits until a condition has held for {@link STEADY_MS}. Resolves with false if that has not begun within the time. */
async function becomesSteady(
  holds: (nowMs: number) => boolean,
  withinMs: number,
): Promise<boolean> {
  const beganMs = Date.now();
  for (let failedMs = beganMs; Date.now() - failedMs < STEADY_MS; await sleep(LOOK_MS)) {
    if (!holds(Date.now())) failedMs = Date.now();
    if (failedMs - beganMs > withinMs) return false;
  }
  return true;
}

/** Whether both instances have partitions of each consumer, so that each fault strikes some work. */
function isShared(timeline: Timeline): boolean {
  return PARTS.filter((part) => part !== "relay").every((part) => {
    const owners = PARTITIONS.map((partition) => timeline.ownerOf(part, partition, Date.now()));
    return INSTANCES.every((instance) => owners.includes(instance));
  });
}

/** Whether an instance has just answered a query for each account. */
function answersQueries(timeline: Timeline, name: InstanceName, nowMs: number): boolean {
  const answers = timeline
    .reportsOf("query")
    .filter(
      ({ instance, askedMs, newest }) =>
        instance === name && askedMs > nowMs - QUERY_ROUND_MS && newest,
    );
  return ACCOUNTS.every((wanted) => answers.some(({ account }) => account === wanted));
}

async function runFault(fault: Fault, scene: Scene): Promise<Verdict> {
  const { deployment, network, observer } = scene;
  const { timeline } = observer;
  const patienceMs = Math.max(fault.bounds.transactionalMs, fault.waits?.thenMs ?? 0) + PROMPT_MS;

  const firstStepMs = Date.now();
  await fault.begin(scene);
  const beganMs = Date.now();
  const rules = new Rules(timeline, fault, beganMs);
  await sleep(fault.minMs ?? 0);
  const mayQueriesWait = fault.waits?.parts.includes("stream") === true;
  const leftMs = Math.max(0, beganMs + fault.bounds.transactionalMs - Date.now());
  const hasResumed = await becomesSteady(
    (nowMs) => rules.hasResumed(nowMs) && (mayQueriesWait || answersQueries(timeline, "b", nowMs)),
    leftMs + PROMPT_MS,
  );

  const endedMs = Date.now();
  rules.faultEnds(endedMs);
  await fault.end?.(scene);
  // A broker that was cut off names the former leaders at first, and kcat would believe it.
  await network.heal({ except: "judge" });
  await deployment.untilWhole();
  await network.heal();
  const hasRecovered = await becomesSteady(
    (nowMs) =>
      rules.hasResumed(nowMs) && INSTANCES.every((name) => answersQueries(timeline, name, nowMs)),
    patienceMs,
  );
  observer.setLoad(false);
  await becomesSteady(() => rules.isDrained(), patienceMs);

  const nowMs = Date.now();
  const unsummed = timeline
    .jobsOf("stream")
    .filter(({ result }) => !result)
    .map(({ id }) => Number(id));
  const isCounted = fault.dropsPayments && unsummed.length === rules.dropped();
  const violations = [
    ...(hasResumed ? [] : ["the service or its queries did not resume while the fault lasted"]),
    ...(hasRecovered ? [] : ["the service or its queries did not resume after the fault"]),
    ...rules.violations(nowMs),
    ...deployment.exited().map((name) => `${name} has exited`),
    ...(await compareOutputs(deployment, observer, isCounted ? unsummed : [])),
  ];
  const lasted = `${Math.round((endedMs - firstStepMs) / 1_000)}`;
  fs.writeFileSync(
    network.host.at("fault.log"),
    `${JSON.stringify({ beganMs, endedMs, coordinator: scene.coordinator, leader: scene.leader })}\n`,
  );
  return { violations, cells: [lasted, ...PARTS.map((part) => rules.longestDelay(part, nowMs))] };
}

export function logFolderOf({ name }: Fault): string {
  return join(root, ".cache", "bad-network", name.replaceAll(/\W+/g, "-"));
}

function keepLogs(network: Network, folder: string): void {
  fs.rmSync(folder, { recursive: true, force: true });
  for (const log of fs.globSync("*.log", { cwd: network.host.folder }))
    fs.cpSync(network.host.at(log), join(folder, log));
}

/** A start needs much CPU time, so only one runs at a time. */
let lastStart: Promise<unknown> = Promise.resolve();

export async function runTrial(fault: Fault): Promise<Verdict> {
  await using network = await Network.open();
  using logs = new DisposableStack();
  logs.defer(() => keepLogs(network, logFolderOf(fault)));
  await using deployment = new Deployment(network);
  const starting = lastStart.then(() => deployment.start());
  lastStart = starting.catch(() => undefined);
  await starting;

  using observer = new Observer(deployment);
  await observer.start();
  observer.setLoad(true);
  await until("both instances have partitions", () => isShared(observer.timeline));
  await deployment.untilWhole();
  const healthy = new Rules(observer.timeline, { bounds: fault.bounds }, Date.now());
  await until("the service works", () => healthy.hasResumed(Date.now()));
  return await runFault(fault, { deployment, network, observer, ...(await deployment.roles()) });
}
