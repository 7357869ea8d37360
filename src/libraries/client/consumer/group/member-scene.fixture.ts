import { SimWorld } from "../../../../common/platform/simulated/platform.ts";
import { silentLogger } from "../../../../common/logging/logger.ts";
import { sleep } from "../../../../common/platform/waiting.ts";
import { Cluster } from "../../cluster/cluster.ts";
import { PartitionFailures } from "../../failures/partition-failures.ts";
import { retryPolicyOf } from "../../failures/retry-policy.ts";
import type { Membership, OffsetToCommit } from "../../group/membership.ts";
import { TopicSelection } from "../../reading/topic-selection.ts";
import { resolveOptions, type ConsumeOptions } from "../consumer-options.ts";
import { ConsumerCore } from "../core/consumer-core.ts";
import { ModelCluster } from "../model-cluster.fixture.ts";
import { AssignedPartition } from "../state/assigned-partition.ts";
import { withState, type PartitionState } from "../state/partition-state.fixture.ts";
import { Committer } from "./committer.ts";

/** How long the coordinator takes for a commit. */
export const COMMIT_MS = 10;

export type MemberOptions = ConsumeOptions & Parameters<typeof retryPolicyOf>[0];

type CommitMode = NonNullable<ConsumeOptions["commit"]>;

/** The core and the committer of a member whose partitions a test sets by hand. Nothing is fetched. */
export class MemberScene {
  readonly core: ConsumerCore;
  readonly committer: Committer;
  /** The offsets of each commit that was sent, such as `t-0@20`. */
  readonly commits: string[] = [];
  /** The errors of the next commits. */
  readonly refusals: Error[] = [];
  readonly #lines: unknown[][];

  private constructor(
    cluster: Cluster,
    { retry, deadLetter, ...given }: MemberOptions,
    lines: unknown[][],
  ) {
    const options = resolveOptions(
      { group: "g", ...given },
      undefined,
      retryPolicyOf({ retry, deadLetter }),
    );
    const metrics = cluster.metrics.addConsumer("g", undefined);
    this.core = new ConsumerCore(cluster, new TopicSelection("t"), options, metrics);
    this.#lines = lines;
    const member: Pick<Membership, "commit" | "metadata" | "fetchCommitted"> = {
      metadata: { group: "g", memberId: "m", generationId: 1, instanceId: null },
      commit: (offsets) => this.#commit(offsets),
      fetchCommitted: () => Promise.resolve([]),
    };
    this.core.membership = member as Membership;
    this.committer = new Committer(this.core);
  }

  /** Runs a test on virtual time. */
  static run(
    commit: CommitMode,
    work: (scene: MemberScene) => Promise<void> | void,
    options: MemberOptions = {},
  ): Promise<void> {
    const world = new SimWorld({ seed: 1, network: { delayMs: [0, 0], splitProbability: 0 } });
    const whole = async (): Promise<void> => {
      const { network } = world.host("b1").start().platform;
      const model = await ModelCluster.start(world.clock, [{ host: "b1", network }]);
      model.addTopic("t", 3);
      const lines: unknown[][] = [];
      const note = (...line: unknown[]): void => void lines.push(line);
      const logger = { ...silentLogger, warn: note, info: note, debug: note };
      const { platform } = world.host("client").start();
      const cluster = await Cluster.connect({ platform, bootstrap: model.bootstrap, logger });
      const scene = new MemberScene(cluster, { ...options, commit }, lines);
      await work(scene);
      scene.committer.stop();
      await scene.core.close();
      cluster.close();
    };
    return world.clock.wait(whole());
  }

  /** Gives the member a partition, which it has read up to 20 and committed up to 10. */
  own(partition = 0, state: PartitionState = {}, topic = "t"): AssignedPartition {
    const { retryPolicy } = this.core.options;
    const failures = retryPolicy && new PartitionFailures(retryPolicy);
    const owned = new AssignedPartition({ topic, partition }, undefined, undefined, failures);
    withState(owned, {
      wanted: undefined,
      position: 20,
      committedOffset: 10,
      isPaused: true,
      ...state,
    });
    this.core.partitions.set(owned.name, owned);
    owned.reads = this.core.history.open(owned.name);
    return owned;
  }

  /** Starts a loop that is processing the offsets in `undone`, by partition. */
  work(undone: ReadonlyMap<number, number>, isAtWork = true): void {
    this.core.loop = {
      firstUndone: ({ partition }) => undone.get(partition),
      isAtWork,
      abandon: () => undefined,
    };
  }

  pass(durationMs: number): Promise<void> {
    return sleep(this.core.cluster.platform.clock, durationMs);
  }

  /** The fields of the lines that the client has logged with this message. */
  logged(message: string): unknown[] {
    return this.#lines.filter(([text]) => text === message).map(([, fields]) => fields);
  }

  async #commit(offsets: readonly OffsetToCommit[]): Promise<void> {
    this.commits.push(offsets.map((one) => `${one.topic}-${one.partition}@${one.offset}`).join());
    const refusal = this.refusals.shift();
    await this.pass(COMMIT_MS);
    if (refusal !== undefined) throw refusal;
  }
}
