/**
 * Run it with `node src/server/coordinator/group/consumer/assignment.bench.ts`. Measures how long a group coordinator takes to
 * assign 10,000 partitions to 1,000 members, with all records written, and the longest turn of the event loop in it.
 */

import { performance } from "node:perf_hooks";
import { MetadataDelta } from "../../../metadata/delta.ts";
import type { Clock, Timer } from "../../../../common/platform/clock.ts";
import { silentLogger } from "../../../../common/logging/logger.ts";
import { MemoryLog } from "../../runtime/memory-log.fixture.ts";
import { defaultGroupCoordinatorSettings } from "../default-settings.fixture.ts";
import { GroupCoordinator } from "../group-coordinator.ts";
import {
  noShareState,
  partitionRecord,
  TestRandom,
  topicsCreated,
} from "../group-world.fixture.ts";

const MEMBERS = 1000;
const TOPICS = 10;
const PARTITIONS_PER_TOPIC = 1000;
const ROUNDS = 30;
const SESSION_MS = 1e9;

/** Real durations; the time that the coordinator sees moves on by hand. */
class TurnClock implements Clock {
  timeMs = 1_700_000_000_000;
  readonly #turns: (() => void)[] = [];

  nowMs(): number {
    return this.timeMs;
  }

  monotonicMs(): number {
    return this.timeMs;
  }

  setTimer(delayMs: number, fire: () => void): Timer {
    if (delayMs === 0) this.#turns.push(fire);
    return { cancel: () => undefined };
  }

  defer(fire: () => void): void {
    this.#turns.push(fire);
  }

  /** Runs all turns and returns how long each took. */
  run(first: () => void): number[] {
    const durations: number[] = [];
    for (let turn: (() => void) | undefined = first; turn !== undefined;) {
      const startMs = performance.now();
      turn();
      durations.push(performance.now() - startMs);
      turn = this.#turns.shift();
    }
    return durations;
  }
}

const names = Array.from({ length: TOPICS }, (_, i) => `topic-${i}`);
const clock = new TurnClock();
const coordinator = new GroupCoordinator({
  clock,
  random: new TestRandom(),
  logger: silentLogger,
  log: new MemoryLog(),
  shareState: noShareState,
  settings: {
    ...defaultGroupCoordinatorSettings,
    groups: {
      ...defaultGroupCoordinatorSettings.groups,
      consumer: {
        ...defaultGroupCoordinatorSettings.groups.consumer,
        ofGroup: () => ({
          sessionTimeoutMs: SESSION_MS,
          heartbeatIntervalMs: 5000,
          assignmentIntervalMs: 1000,
        }),
      },
    },
  },
});

function createTopics(): void {
  const features = topicsCreated().apply({ offset: 0, epoch: 0, timestampMs: 0 });
  const delta = new MetadataDelta(features);
  for (const [i, name] of names.entries()) {
    const topicId = Buffer.alloc(16, i + 1).toString("base64url");
    delta.applyRecord({ kind: "TopicRecord", version: 0, value: { name, topicId } });
    for (let partition = 0; partition < PARTITIONS_PER_TOPIC; partition++) {
      delta.applyRecord(partitionRecord(topicId, partition));
    }
  }
  coordinator.onMetadata(delta.apply({ offset: 1, epoch: 0, timestampMs: 0 }), delta);
}

const epochs = new Map<string, number>();

function beat(memberId: string, subscribedTopicNames: string[]): number[] {
  return clock.run(() => {
    coordinator.consumerGroupHeartbeat(
      { apiVersion: 1, clientId: "bench", clientHost: "127.0.0.1" },
      {
        groupId: "g",
        memberId,
        memberEpoch: 0,
        instanceId: null,
        rackId: null,
        rebalanceTimeoutMs: 60_000,
        subscribedTopicNames,
        subscribedTopicRegex: null,
        serverAssignor: null,
        topicPartitions: [],
      },
      (response) => {
        if (response.errorCode !== 0) throw new Error(`error ${response.errorCode}`);
        epochs.set(memberId, response.memberEpoch ?? 0);
      },
    );
  });
}

createTopics();
coordinator.start(1);
coordinator.onElected(0, 1);
clock.run(() => undefined);
for (let i = 0; i < MEMBERS; i++) beat(`member-${i}`, names);

function measure(about: string, change: (round: number) => number[]): void {
  const totals: number[] = [];
  const longest: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    clock.timeMs += 10_000;
    const durations = change(round);
    totals.push(durations.reduce((sum, duration) => sum + duration, 0));
    longest.push(Math.max(...durations));
  }
  const shown = (values: number[]): string => {
    const sorted = values.toSorted((a, b) => a - b);
    return `${sorted[values.length >> 1]!.toFixed(1)} ms (best ${sorted[0]!.toFixed(1)} ms)`;
  };
  console.log(`${about}: ${shown(totals)}, longest turn ${shown(longest)}`);
}

console.log(
  `${MEMBERS} members, ${TOPICS * PARTITIONS_PER_TOPIC} partitions; medians of ${ROUNDS}`,
);
measure("a topic less or more, equal subscriptions after that", (round) => {
  // The last member changes the subscription of the group; the others follow without an assignment.
  const wanted = round % 2 === 0 ? names.slice(1) : names;
  for (let i = 0; i < MEMBERS - 1; i++) beat(`member-${i}`, wanted);
  clock.timeMs += 10_000;
  return beat(`member-${MEMBERS - 1}`, wanted);
});
measure("a member with another subscription", (round) =>
  beat("member-0", round % 2 === 0 ? names.slice(0, 5) : names.slice(5)),
);
