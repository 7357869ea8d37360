import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { SimWorld } from "../../../../common/platform/simulated/platform.ts";
import { Cluster } from "../../cluster/cluster.ts";
import { brokerError } from "../../errors/errors.ts";
import { OffsetCommitError } from "../../group/group-offsets.ts";
import type { OffsetToCommit } from "../../group/membership.ts";
import { Committer } from "./committer.ts";
import { ConsumerCore } from "../core/consumer-core.ts";
import { resolveOptions } from "../consumer-options.ts";
import { FakeMembership } from "../fake-membership.fixture.ts";
import { ModelCluster } from "../model-cluster.fixture.ts";
import { TopicSelection } from "../../reading/topic-selection.ts";

const EVERY_MS = 100;

/** A membership whose next commit waits for the test. */
class SlowMembership extends FakeMembership {
  letThrough: (() => void) | undefined;
  isSlow = false;
  /** The error of the partition in the next commit. */
  refusal: ErrorCode | undefined;

  override async commit(offsets: readonly OffsetToCommit[]): Promise<void> {
    if (this.isSlow) await new Promise<void>((resolve) => (this.letThrough = resolve));
    const { refusal } = this;
    this.refusal = undefined;
    if (refusal !== undefined) {
      const failure = { ...offsets[0]!, error: brokerError(refusal, {}) };
      throw new OffsetCommitError("g", [failure], false);
    }
    await super.commit(offsets);
  }
}

test("a committer that is stopped and started during a commit commits once per interval", async () => {
  const { clock, cluster, core, membership } = await start();
  const committer = new Committer(core);
  const partition = core.assigned({ topic: "t", partition: 0 });
  const passIntervals = async (count: number): Promise<number> => {
    membership.commits.length = 0;
    for (let i = 0; i < count; i++) {
      core.seek(partition, partition.position + 1);
      await clock.advance(EVERY_MS);
    }
    return membership.commits.length;
  };
  membership.isSlow = true;
  committer.start();
  await passIntervals(1);
  committer.stop();
  committer.start();
  membership.isSlow = false;
  membership.letThrough?.();
  await clock.advance(0);
  assert.equal(await passIntervals(10), 10);
  committer.stop();
  assert.equal(await passIntervals(10), 0);
  await core.close();
  cluster.close();
});

test("automatic commits go on while the coordinator does not know a partition, and end when it is forbidden", async () => {
  const { clock, cluster, core, membership } = await start();
  const committer = new Committer(core);
  const partition = core.assigned({ topic: "t", partition: 0 });
  const commitsAfter = async (refusal: ErrorCode): Promise<number> => {
    membership.commits.length = 0;
    membership.refusal = refusal;
    core.seek(partition, partition.position + 1);
    await clock.advance(3 * EVERY_MS);
    return membership.commits.length;
  };
  committer.start();
  assert.equal(await commitsAfter(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION), 1);
  assert.equal(await commitsAfter(ErrorCode.UNKNOWN_TOPIC_ID), 1);
  assert.equal(core.isFailing, false);
  assert.equal(await commitsAfter(ErrorCode.TOPIC_AUTHORIZATION_FAILED), 0);
  assert.equal(core.isFailing, true);
  await core.close();
  cluster.close();
});

test("a commit that waits for its turn leaves out a partition that was given up and assigned again meanwhile", async () => {
  const { clock, cluster, core, membership } = await start();
  const committer = new Committer(core);
  const place = { topic: "t", partition: 0 };
  const commit = (offset: number): Promise<void> =>
    committer.commit([{ ...place, offset, leaderEpoch: -1, metadata: "" }]);
  membership.isSlow = true;
  const commits = [commit(10), commit(20)];
  await clock.advance(0);
  core.remove([core.assigned(place)]);
  core.add([place]);
  commits.push(commit(15));
  membership.isSlow = false;
  membership.letThrough?.();
  await clock.wait(Promise.all(commits));
  assert.deepEqual(
    membership.commits.flat().map(({ offset }) => offset),
    [10, 15],
  );
  await core.close();
  cluster.close();
});

async function start() {
  const world = new SimWorld({ seed: 1 });
  const { clock } = world;
  const { network } = world.host("b1").start().platform;
  const model = await clock.wait(ModelCluster.start(clock, [{ host: "b1", network }]));
  model.addTopic("t", 1);
  model.log("t").append(Array.from({ length: 50 }, String));
  const { platform } = world.host("client").start();
  const cluster = await clock.wait(Cluster.connect({ platform, bootstrap: model.bootstrap }));
  const options = resolveOptions({ group: "g", commit: { everyMs: EVERY_MS } }, undefined);
  const metrics = cluster.metrics.addConsumer("g", undefined);
  const core = new ConsumerCore(cluster, new TopicSelection("t"), options, metrics);
  const membership = new SlowMembership(
    {
      group: "g",
      protocol: "classic",
      subscription: core.selection.subscription(),
      assignors: ["range"],
      sessionTimeoutMs: 45_000,
      heartbeatIntervalMs: 3_000,
      rebalanceTimeoutMs: 60_000,
      maxPollIntervalMs: 300_000,
    },
    {
      onRevoked: () => Promise.resolve(),
      onAssigned: () => Promise.resolve(),
      onFailed: (error) => assert.fail(error),
    },
    [],
  );
  core.membership = membership;
  core.add([{ topic: "t", partition: 0 }], { offset: 0 });
  await clock.advance(10);
  return { clock, cluster, core, membership };
}
