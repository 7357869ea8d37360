/** Writes the events of a scenario as the clients of other teams would. */
import { crc32 } from "node:zlib";
import type { Kafka } from "../../../src/client/index.ts";
import type { KitScene } from "../../client/kit-scene.fixture.ts";
import { keyEncoder } from "./keys.ts";
import { START_MS, TICK_MS, type InputEvent, type InputTopic, type Scenario } from "./scenario.ts";

type Writer = (event: InputEvent) => Promise<unknown>;

/** Live events are written in bursts, each after the time of its last event. */
const BURST_MS = 25 * TICK_MS;
const BACKLOG_AGE_MS = 3_600_000;

/** A global table is not ordered by time with its stream, so it is complete before the start. */
function liveEvents({ topics, events, deployment }: Scenario): InputEvent[] {
  const global = topics.find(({ role }) => role === "global table");
  const first = events.length - deployment.liveEvents;
  return events.filter(({ topic }, index) => index >= first && topic !== global?.name);
}

/** The time of the wall clock at which the program starts. */
export function startTime(scenario: Scenario): number {
  return liveEvents(scenario)[0]?.writtenMs ?? START_MS + BACKLOG_AGE_MS;
}

/** Creates the topics with their backlog. Returns the function that writes the live events. */
export async function writeBacklog(
  kit: KitScene,
  kafka: Kafka,
  scenario: Scenario,
): Promise<() => Promise<void>> {
  const writers = new Map<string, Writer>();
  for (const input of scenario.topics)
    writers.set(input.name, await createInput(kit, kafka, input));
  const write: Writer = (event) => writers.get(event.topic)!(event);
  const live = liveEvents(scenario);
  await Promise.all(scenario.events.filter((event) => !live.includes(event)).map(write));
  return async () => {
    for (const event of live) {
      const waitMs = event.writtenMs - kit.broker.clock.nowMs();
      if (waitMs >= 0) await kit.pause(waitMs + BURST_MS);
      await write(event);
    }
  };
}

async function createInput(kit: KitScene, kafka: Kafka, input: InputTopic): Promise<Writer> {
  const { name, partitions, encoding, hasTimeInValue } = input;
  await kafka.admin.createTopic({ name, partitions });
  const encodeKey = await keyEncoder(kit.broker, name, input.keyFormat);
  const producer = kafka.producer();
  return ({ key: id, value, time }) => {
    const isSecond = encoding === "both" ? (time / TICK_MS) % 2 === 1 : encoding === "second";
    const key = encodeKey(id, isSecond);
    return producer.send(name, {
      key,
      value: value === null ? null : JSON.stringify(hasTimeInValue ? { time, value } : value),
      timestamp: hasTimeInValue ? kit.broker.clock.nowMs() : time,
      ...(input.partitioner === "crc32" && { partition: crc32(key) % partitions }),
      ...(input.partitioner === "modulo" && { partition: id % partitions }),
    });
  };
}
