import { removeMembers } from "../../client/calls/groups.ts";
import { isRetriableError } from "../../client/errors/errors.ts";
import type { AssignorMember } from "../../client/group/assignors/assignor.ts";
import { ClassicMember } from "../../client/group/classic/classic-member.ts";
import { readManifest, writeManifest } from "../manifest/manifest-topic.ts";
import { NO_LAYOUT, type Manifest } from "../manifest/manifest.ts";
import type { Preparation } from "../manifest/preparation.ts";
import type { Handover } from "../manifest/prepare.ts";
import { PLACEHOLDER_PREFIX, readMembers } from "../manifest/program-group.ts";
import { ASSIGNOR, assignTasks } from "../runtime/group/assign-tasks.ts";

const POLL_MS = 200;
const LEAVE_MS = 2_000;

/**
 * Stops the instances of the previous version, so that a start can rely on their last offsets. A placeholder joins the
 * group, because instances check the manifest after each rebalance. It stays until the new instance joins, because an
 * old instance that is restarted would take an empty group for a rollback.
 */
export class GroupHandover implements Handover {
  readonly #sessionTimeoutMs: number;
  #leave: (() => Promise<unknown>) | undefined;

  constructor(sessionTimeoutMs = 10_000) {
    this.#sessionTimeoutMs = sessionTimeoutMs;
  }

  /** Resolves when the instances have left, or another start has replaced the manifest. */
  async stopInstances(preparation: Preparation, stored: Manifest): Promise<void> {
    const { kafka, plan, deadline } = preparation;
    if (stored.layout !== NO_LAYOUT)
      await writeManifest(preparation, {
        ...stored,
        revision: stored.revision + 1,
        layout: NO_LAYOUT,
        formerLayouts: [...stored.formerLayouts.filter((old) => old !== NO_LAYOUT), stored.layout],
      });
    kafka.cluster.logger.info("waiting for the instances of the previous version to stop", {
      program: plan.name,
    });
    await this.end();
    await this.#join(preparation, stored).catch(async (thrown: unknown) => {
      // No rebalance has stopped the instances, but their next check would. The write fails if another start has followed.
      if (stored.layout !== NO_LAYOUT && !isRetriableError(thrown))
        await Promise.allSettled([
          writeManifest(preparation, { ...stored, revision: stored.revision + 2 }),
        ]);
      throw thrown;
    });
    while (
      (await readMembers(preparation)).hasInstances &&
      (await readManifest(preparation))?.layout === NO_LAYOUT
    )
      await deadline.wait(POLL_MS);
  }

  /** Removes the placeholder. Never rejects: if the coordinator does not respond, the session expires. */
  async end(): Promise<void> {
    const leave = this.#leave;
    this.#leave = undefined;
    await leave?.().catch(() => undefined);
  }

  #join({ kafka: { cluster }, plan, deadline }: Preparation, stored: Manifest): Promise<void> {
    const sessionTimeoutMs = this.#sessionTimeoutMs;
    const instanceId = PLACEHOLDER_PREFIX + cluster.platform.random.bytes(8).toString("hex");
    // The offsets of a topic may expire as soon as no member subscribes to it.
    const inputs = [
      ...stored.inputs,
      ...stored.topics.filter(({ role }) => role === "repartition"),
    ];
    const ignore = (): Promise<void> => Promise.resolve();
    const member = new ClassicMember(
      cluster,
      {
        group: plan.name,
        protocol: "classic",
        subscription: { kind: "topics", topics: inputs.map(({ topic }) => topic) },
        instanceId,
        assignors: [],
        sessionTimeoutMs,
        heartbeatIntervalMs: Math.min(POLL_MS, sessionTimeoutMs / 4),
        rebalanceTimeoutMs: sessionTimeoutMs,
        maxPollIntervalMs: Infinity,
      },
      { onAssigned: ignore, onRevoked: ignore, onFailed() {} },
      {
        name: ASSIGNOR,
        userData: () => Buffer.from("{}"),
        assign: (members: readonly AssignorMember[]) => assignTasks([], members),
        synced() {},
      },
    );
    this.#leave = async () => {
      await member.leave(cluster.deadline({ timeoutMs: LEAVE_MS }));
      return removeMembers(cluster, plan.name, [{ instanceId }], { timeoutMs: LEAVE_MS });
    };
    return member.join(deadline);
  }
}
