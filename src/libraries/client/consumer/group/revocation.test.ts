import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { brokerError, type KafkaError } from "../../errors/errors.ts";
import type { FetchedChunk } from "../state/fetched-chunk.ts";
import { GroupAssignment } from "./group-assignment.ts";
import { COMMIT_MS, MemberScene } from "./member-scene.fixture.ts";
import { RebalanceEvents, type Rebalance } from "./rebalance-events.ts";

const REBALANCE_MS = 1_000;
const place = (partition: number) => ({ topic: "t", partition });

class NotedEvents extends RebalanceEvents {
  readonly noted: Rebalance[] = [];

  override publish(event: Rebalance): void {
    this.noted.push(event);
  }
}

interface Parts {
  readonly assignment: GroupAssignment;
  readonly events: readonly Rebalance[];
  readonly failures: readonly KafkaError[];
}

function assignmentTest(
  name: string,
  work: (scene: MemberScene, parts: Parts) => Promise<void> | void,
): void {
  test(name, () =>
    MemberScene.run(
      "processed",
      (scene) => {
        const events = new NotedEvents();
        const failures: KafkaError[] = [];
        const onFailed = (error: KafkaError): void => void failures.push(error);
        const assignment = new GroupAssignment(scene.core, scene.committer, events, onFailed);
        return work(scene, { assignment, events: events.noted, failures });
      },
      { rebalanceTimeoutMs: REBALANCE_MS },
    ),
  );
}

// The loop processes offset 15 of `t-0` and 16 of `t-1`, if it is at work. Both are revoked at 0 ms.
for (const [reason, what, waitedMs, kind, commit] of [
  ["rebalance", "no loop runs", 0, "revoked", "t-0@20,t-1@20"],
  ["rebalance", "the loop is idle", 0, "revoked", "t-0@15,t-1@16"],
  ["rebalance", "the records are done at 100 and 200 ms", 200, "revoked", "t-0@20,t-1@20"],
  ["rebalance", "the records take too long", 800, "revoked", "t-0@15,t-1@16"],
  ["rebalance", "the group removes the member at 100 ms", 100, "lost", undefined],
  ["rebalance", "the group has removed the member", 0, "lost", undefined],
  ["rebalance", "the consumer is closed at 100 ms", 100, "revoked", undefined],
  ["closing", "the records take too long", 0, "revoked", "t-0@15,t-1@16"],
  ["lost", "the records take too long", 0, "lost", undefined],
] as const) {
  assignmentTest(
    `${reason}, ${what}: ${kind} after ${waitedMs} ms`,
    async (scene, { assignment, events }) => {
      const { core } = scene;
      const { clock } = core.cluster.platform;
      const [first, , kept] = [scene.own(0), scene.own(1), scene.own(2)];
      core.buffer.add(first, { sizeBytes: 100 } as FetchedChunk);
      const undone = new Map([
        [0, 15],
        [1, 16],
        [2, 17],
      ]);
      if (what !== "no loop runs") scene.work(undone, what !== "the loop is idle");
      const removal = new AbortController();
      const later = (delayMs: number, act: () => unknown): void =>
        void clock.setTimer(delayMs, () => {
          act();
          core.progressed();
        });
      if (what === "the group has removed the member") removal.abort();
      if (what.startsWith("the group removes")) clock.setTimer(100, () => removal.abort());
      if (what.startsWith("the consumer is closed")) later(100, () => core.close());
      if (what.startsWith("the records are done")) {
        later(100, () => undone.delete(0));
        later(200, () => undone.delete(1));
      }
      const partitions = [place(0), place(1), place(9)];
      const beganMs = clock.monotonicMs();
      const revoking = assignment.onRevoked(partitions, reason, removal.signal);
      assert.deepEqual([first.isRevoked, core.buffer.bytes, kept.isRevoked], [true, 0, false]);
      await revoking;
      const tookMs = Math.round(clock.monotonicMs() - beganMs);
      assert.equal(tookMs, waitedMs + (commit === undefined ? 0 : COMMIT_MS));
      assert.deepEqual(scene.commits, commit === undefined ? [] : [commit]);
      assert.deepEqual([events, first.isGone], [[{ kind, partitions }], true]);
      assert.deepEqual(
        [core.watchesProgress, getEventListeners(removal.signal, "abort")],
        [false, []],
      );
    },
  );
}

assignmentTest(
  "partitions are revoked although their commit fails",
  async (scene, { assignment }) => {
    const partition = scene.own();
    const error = brokerError(ErrorCode.GROUP_AUTHORIZATION_FAILED, { group: "g" });
    scene.refusals.push(error);
    scene.work(new Map([[0, 15]]));
    await assignment.onRevoked([place(0)], "rebalance");
    const lines = scene.logged("offsets could not be committed before partitions were revoked");
    assert.deepEqual([partition.isGone, lines], [true, [{ reason: error.message }]]);
  },
);

for (const [begin, expected] of [
  ["a join", [1, 300]],
  ["rebalance", [1, 300]],
  ["lost", [1, 300]],
  ["closing", [1, 200]],
] as const) {
  assignmentTest(
    `the time of a rebalance counts from its first step: ${begin}`,
    async (scene, { assignment }) => {
      await scene.pass(50);
      if (begin === "a join") assignment.onJoining();
      else await assignment.onRevoked([], begin);
      await scene.pass(100);
      assignment.onJoining();
      await scene.pass(200);
      await assignment.onAssigned([]);
      await assignment.onAssigned([]);
      const { count, sum } = scene.core.metrics.rebalanceLatencyMs;
      assert.deepEqual([count, Math.round(sum)], expected);
    },
  );
}

assignmentTest(
  "assigned partitions are read and announced; errors reach the consumer",
  async ({ core }, parts) => {
    await parts.assignment.onAssigned([place(1)]);
    assert.deepEqual([[...core.partitions.keys()], core.metrics.memberId], [["t-1"], "m"]);
    assert.deepEqual(parts.events, [{ kind: "assigned", partitions: [place(1)] }]);
    core.membership = undefined;
    await parts.assignment.onAssigned([]);
    assert.equal(core.metrics.memberId, "");
    const error = brokerError(ErrorCode.FENCED_INSTANCE_ID, {});
    parts.assignment.onFailed(error);
    assert.deepEqual(parts.failures, [error]);
  },
);
