/**
 * `npm run stream-store`: starts brokers and the services of the shop as separate processes, and restarts them if they exit.
 * `options.ts` has the options.
 */
import { type ChildProcess, fork } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { connect } from "moldau/client";
import type { Action, FromService, ServiceStatus, Stage, ToService } from "./messages.ts";
import { readOptions, TRAFFIC_MAX } from "./options.ts";
import { OwnCluster } from "./own-cluster.ts";
import { nextStatuses, serviceOf } from "./service-statuses.ts";
import { allTopics } from "./topics.ts";

const options = readOptions();

const PAYMENTS_MAX = 6;
const BLACK_FRIDAY = 100;
/** Time that the payment gateway takes: normally, and if it is slow. */
const GATEWAY_MS = 100;
const SLOW_GATEWAY_MS = 5000;
const OUTAGE_MS = 60_000;
/** Delay before a failed service is restarted. */
const RESTART_MS = 1000;
/** Each replay has its own group, numbered after those that the cluster already has. */
const REPLAY_PREFIX = "batch-analytics-";
const REPLAY_GROUPS = `shop.${REPLAY_PREFIX}`;
const STOP_MAX_MS = 10_000;

const scratch = options.data ?? mkdtempSync(join(tmpdir(), "stream-store-"));
/** Databases of the services. */
const databases = join(scratch, "databases");
mkdirSync(databases, { recursive: true });
/** The brokers of the shop, if it does not use those of another cluster. */
const cluster =
  options.bootstrap === undefined
    ? new OwnCluster({
        brokers: options.brokers,
        folder: scratch,
        tier: options.tier,
        port: options.brokerPort,
        consolePort: options.consolePort,
        onChange: () => sendStage(),
      })
    : undefined;
let isStopping = false;
let isGatewaySlow = false;
let gatewayDownUntilMs = 0;
let vouchersUntilMs = 0;
let isBlackFriday = false;
let { perSecond } = options;
let replays = 0;
let newestReplay: string | undefined;
let address = "";
/** Names of the services that should run, and the processes of those that do. */
const wanted = new Set<string>();
const running = new Map<string, ChildProcess>();
/** Names of the services whose process has reported that it works. */
const ready = new Set<string>();
let statuses: Readonly<Record<string, ServiceStatus>> = {};

function bootstrap(): string {
  return options.bootstrap ?? cluster?.bootstrap ?? "";
}

// The services

/** `payments-2` runs `services/payments.ts`. */
function fileOf(name: string): string {
  return fileURLToPath(new URL(`services/${serviceOf(name)}.ts`, import.meta.url));
}

function startService(name: string): Promise<void> {
  wanted.add(name);
  const child = fork(fileOf(name), {
    env: {
      ...process.env,
      BOOTSTRAP: bootstrap(),
      CLIENT_ID: name,
      STATE_FOLDER: databases,
      // After a restart, the shop keeps its port, so that open pages reconnect.
      SHOP_PORT: address === "" ? String(options.port) : new URL(address).port,
    },
    // Node marks SQLite and type stripping as experimental.
    execArgv: [...process.execArgv, "--disable-warning=ExperimentalWarning"],
    stdio: ["ignore", "inherit", "inherit", "ipc"],
  });
  running.set(name, child);
  sendStage();
  return new Promise((resolve) => {
    child.on("message", (message) => {
      const received = message as FromService;
      if (received.kind === "action") void act(received.action).catch(report);
      else {
        if (received.address !== undefined) address = received.address;
        ready.add(name);
        sendState(name);
        resolve();
      }
    });
    child.on("exit", (code) => {
      if (running.get(name) === child) running.delete(name);
      ready.delete(name);
      if (code === 0) wanted.delete(name);
      sendStage();
      resolve();
      setTimeout(() => {
        // Meanwhile a button may have stopped or started the service.
        if (!wanted.has(name) || running.has(name) || isStopping) return;
        if (!name.startsWith(REPLAY_PREFIX)) return void startService(name);
        // The totals of a replay were in its memory, so it must not continue at its committed offsets.
        wanted.delete(name);
        void startReplay();
      }, RESTART_MS);
    });
  });
}

function startReplay(): Promise<void> {
  newestReplay = `${REPLAY_PREFIX}${++replays}`;
  return startService(newestReplay);
}

async function stopService(name: string): Promise<void> {
  wanted.delete(name);
  sendStage();
  const child = running.get(name);
  if (child === undefined) return;
  const ended = new Promise((resolve) => child.once("exit", resolve));
  child.kill("SIGTERM");
  const timer = setTimeout(() => child.kill("SIGKILL"), STOP_MAX_MS);
  await ended;
  clearTimeout(timer);
}

function send(name: string, message: ToService): void {
  const child = running.get(name);
  // The service may have just exited. Without a callback, the failed write would end this process.
  if (child?.connected === true) child.send(message, () => undefined);
}

function paymentsRunning(): string[] {
  return [...running.keys()].filter((name) => name.startsWith("payments-")).sort();
}

/** Sends the current state to a service that has just started. */
function sendState(name: string): void {
  sendGateway();
  if (name === "shop") sendTraffic();
  sendStage();
}

function sendGateway(): void {
  const delayMs = isGatewaySlow ? SLOW_GATEWAY_MS : GATEWAY_MS;
  const state = { delayMs, downUntilMs: gatewayDownUntilMs, vouchersUntilMs };
  for (const name of paymentsRunning()) send(name, { kind: "gateway", state });
}

function sendTraffic(): void {
  send("shop", { kind: "traffic", perSecond: perSecond * (isBlackFriday ? BLACK_FRIDAY : 1) });
}

function sendStage(): void {
  statuses = nextStatuses(statuses, { wanted, running: running.keys(), ready });
  const stage: Stage = {
    services: [...running].map(([name, child]) => ({ name, pid: child.pid ?? 0 })),
    payments: paymentsRunning().length,
    isGatewaySlow,
    gatewayDownUntilMs,
    isBlackFriday,
    perSecond,
    broker: cluster === undefined ? "elsewhere" : cluster.isUp ? "up" : "down",
    replays,
    statuses,
    brokersDown: cluster?.brokersDown ?? [],
    ...(newestReplay === undefined ? {} : { newestReplay }),
    ...(cluster?.console === undefined ? {} : { console: cluster.console }),
  };
  send("shop", { kind: "stage", stage });
}

// Actions from the page

async function act(action: Action): Promise<void> {
  switch (action.kind) {
    case "stop-payments":
      await Promise.all(
        [...wanted].filter((name) => serviceOf(name) === "payments").map(stopService),
      );
      break;
    case "start-payments":
      if (paymentsRunning().length === 0) await startService("payments-1");
      break;
    case "add-payments": {
      const next = Array.from({ length: PAYMENTS_MAX }, (_, index) => `payments-${index + 1}`).find(
        (name) => !running.has(name),
      );
      if (next !== undefined) await startService(next);
      break;
    }
    case "remove-payments": {
      const last = paymentsRunning().findLast((name) => wanted.has(name));
      if (last !== undefined) await stopService(last);
      break;
    }
    case "slow-gateway":
      isGatewaySlow = action.isOn;
      sendGateway();
      break;
    case "gateway-outage":
      gatewayDownUntilMs = action.isOn ? Date.now() + OUTAGE_MS : 0;
      sendGateway();
      break;
    case "register-vouchers":
      vouchersUntilMs = Date.now();
      sendGateway();
      break;
    case "black-friday":
      isBlackFriday = action.isOn;
      sendTraffic();
      break;
    case "traffic":
      perSecond = Math.min(TRAFFIC_MAX, Math.max(0, action.perSecond));
      sendTraffic();
      break;
    case "replay":
      await startReplay();
      break;
    case "kill-broker":
      cluster?.killBroker(action.id);
      break;
    case "kill-brokers":
      cluster?.killAll();
      break;
  }
  sendStage();
}

function report(thrown: unknown): void {
  const { message, remedy } = thrown as { readonly message?: string; readonly remedy?: string };
  console.error([message ?? thrown, remedy ?? ""].join("\n").trim());
}

/** Stops the services first, then the broker. */
async function stop(exitCode = 0): Promise<void> {
  if (isStopping) return;
  isStopping = true;
  // The shop needs the brokers to write the orders that it has accepted.
  if (cluster?.isUp === false && bootstrap() !== "") await cluster.start().catch(report);
  await Promise.all([...running.keys()].map(stopService));
  await cluster?.stop();
  if (options.data === undefined) rmSync(scratch, { recursive: true, force: true });
  process.exit(exitCode);
}
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
  process.on(signal, () => void stop());
}

// Start

async function open(): Promise<void> {
  await cluster?.start();
  const kafka = await connect(bootstrap(), { clientId: "stream-store" });
  await Promise.all(allTopics.map((topic) => kafka.admin.ensure(topic, { alter: true })));
  for (const { group } of await kafka.admin.listGroups()) {
    const number = group.startsWith(REPLAY_GROUPS) ? group.slice(REPLAY_GROUPS.length) : "";
    if (/^\d+$/.test(number)) replays = Math.max(replays, Number(number));
  }
  await kafka.close();
  const names = [
    "shop",
    "payments-1",
    "inventory",
    "notifications",
    "fraud",
    "analytics",
    "unpaid",
    "rides",
  ];
  await Promise.all(names.map(startService));
  if (isStopping) return;
  console.log(`The shop is open: ${address}   (broker at ${bootstrap()}; Ctrl-C closes all)`);
  if (cluster?.console !== undefined) console.log(`Its events, live:  ${cluster.console}`);
}

try {
  await open();
} catch (thrown) {
  report(thrown);
  await stop(1);
}
