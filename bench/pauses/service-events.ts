/** The events that concern one service. Each client goes through them at its own pace, beside the others. */
import { setTimeout as sleep } from "node:timers/promises";
import { PARTITIONS, until, type Nodes } from "../broker/nodes.ts";
import type { Client } from "./clients.ts";
import { Service } from "./service.ts";

const INSTANCES = 2;
/** The longest default interval of heartbeats. An event begins at a random point of it. */
const HEARTBEAT_MS = 5_000;
/** After its start, a process needs the processor for about this long to connect and join. */
const JOIN_MS = 500;
/** The peers find a new partition with their metadata, which they request every five minutes. */
const NEW_PARTITION_MS_MAX = 15_000;
/** The pauses between a client's requests for a missing topic have stopped growing by then. */
const MISSING_TOPIC_MS = 5_000;

export interface Figure {
  readonly delayMs: number;
  /** The wait was ended at `delayMs`. */
  readonly isLonger?: boolean;
  readonly ownStartMs?: number;
}

/** A client with its current service. */
export interface Lane {
  service: Service;
}

export interface ServiceEvent {
  readonly name: string;
  readonly title: string;
  /** Begins and ends with a settled service. */
  run(lane: Lane): Promise<Figure>;
}

let lastTurn: Promise<unknown> = Promise.resolve();

/** Only one service starts processes at a time, so that no start waits for the processor behind those of other clients. */
function inTurn<T>(work: () => Promise<T>): Promise<T> {
  const result = lastTurn.then(work);
  lastTurn = result.then(() => sleep(JOIN_MS));
  return result;
}

function startAll(service: Service): Promise<unknown> {
  return Promise.all(Array.from({ length: INSTANCES }, () => service.start()));
}

export function randomPause(): Promise<void> {
  return sleep(Math.random() * HEARTBEAT_MS);
}

async function settled(service: Service): Promise<Figure> {
  await service.settle();
  return { delayMs: service.flow.takeLongestMs() };
}

async function during(service: Service, event: () => Promise<unknown>): Promise<Figure> {
  await randomPause();
  service.flow.takeLongestMs();
  await event();
  return settled(service);
}

/** Adds or stops instances until there are so many, outside of any measurement. */
async function scale(service: Service, count: number): Promise<void> {
  if (service.instanceCount === count) return;
  while (service.instanceCount < count) await inTurn(() => service.start());
  while (service.instanceCount > count) await service.stopOldest("SIGTERM");
  await service.settle();
}

export const FIRST_START = { name: "first", title: "first start of a group" };

/** The records begin when the processes have started. */
export async function firstStart(client: Client, nodes: Nodes): Promise<[Lane, Figure]> {
  const service = new Service(client, nodes);
  await Promise.all([service.createInput(), service.readResults()]);
  await inTurn(() => startAll(service));
  service.startFlow();
  return [{ service }, await settled(service)];
}

function join({ service }: Lane): Promise<Figure> {
  return during(service, () => inTurn(() => service.start()));
}

async function stop({ service }: Lane): Promise<Figure> {
  await scale(service, INSTANCES + 1);
  return during(service, () => service.stopOldest("SIGTERM"));
}

async function deploy({ service }: Lane): Promise<Figure> {
  await scale(service, INSTANCES);
  return during(service, async () => {
    for (let replaced = 0; replaced < INSTANCES; replaced++) {
      await inTurn(() => service.start());
      await service.untilNewestWorks();
      await service.stopOldest("SIGTERM");
    }
  });
}

async function crash({ service }: Lane): Promise<Figure> {
  await scale(service, INSTANCES);
  let ownStartMs = NaN;
  const figure = await during(service, () =>
    inTurn(async () => {
      await service.stopOldest("SIGKILL");
      ownStartMs = await service.start();
    }),
  );
  return { ...figure, ownStartMs };
}

async function addPartition({ service }: Lane): Promise<Figure> {
  const { flow, name, nodes } = service;
  await scale(service, INSTANCES);
  await randomPause();
  flow.takeLongestMs();
  await nodes.client.admin.createPartitions(name, PARTITIONS + 1);
  await until("the producer knows the partition", async () => {
    const [topic] = await nodes.client.cluster.metadataOf([name]);
    return topic?.partitions.length === PARTITIONS + 1;
  });
  const addedMs = flow.addPartition();
  await until("the wait for the new partition ends", () => {
    return flow.hasArrivedUntil(addedMs) || performance.now() > addedMs + NEW_PARTITION_MS_MAX;
  });
  if (flow.hasArrivedUntil(addedMs)) return settled(service);
  // New instances know the partition, and so its records are not left unchecked.
  await service.stopAll("SIGTERM");
  await inTurn(() => startAll(service));
  await service.settle();
  return { delayMs: NEW_PARTITION_MS_MAX, isLonger: true };
}

async function createTopicLater(lane: Lane): Promise<Figure> {
  await lane.service.close();
  const service = new Service(lane.service.client, lane.service.nodes);
  lane.service = service;
  await service.readResults();
  await inTurn(() => startAll(service));
  await sleep(MISSING_TOPIC_MS);
  return during(service, async () => {
    await service.createInput();
    service.startFlow();
  });
}

export const SERVICE_EVENTS: readonly ServiceEvent[] = [
  { name: "join", title: "a third instance joins", run: join },
  { name: "stop", title: "an instance stops in order", run: stop },
  { name: "deploy", title: "rolling deployment", run: deploy },
  { name: "crash", title: "kill and restart of an instance", run: crash },
  { name: "partition", title: "a partition is added", run: addPartition },
  { name: "topic", title: "the topic is created later", run: createTopicLater },
];
