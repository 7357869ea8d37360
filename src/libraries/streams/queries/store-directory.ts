import type { CallOptions, Cluster } from "../../client/cluster/cluster.ts";
import { AuthorizationError } from "../../client/errors/errors.ts";
import type { InstanceView } from "../runtime/view.ts";
import type { CommittedStore } from "../state/state.ts";
import type { StorePlan } from "../topology/plan.ts";

const DEFAULT_DELETE_RETENTION_MS = 86_400_000;

interface Entry {
  readonly stage: string;
  readonly isGlobal: boolean;
  readonly plan: StorePlan;
}

/** The changelog of a store, or the source of a global table. */
export interface StoreTopic {
  readonly topic: string;
  readonly partitions: number;
  readonly deleteRetentionMs: number;
}

/**
 * Finds the partitions of a store by its name, which stays the same between versions of a program.
 */
export class StoreDirectory {
  readonly cluster: Cluster;
  #view: InstanceView;
  readonly #entries = new Map<string, Entry>();

  constructor(view: InstanceView) {
    this.#view = view;
    this.cluster = view.kafka.cluster;
    this.continueWith(view);
  }

  continueWith(view: InstanceView): void {
    this.#view = view;
    const { stages, globals } = view.plan;
    for (const stage of [...stages, ...globals]) {
      for (const plan of stage.stores)
        this.#entries.set(plan.name, {
          stage: stage.name,
          isGlobal: globals.includes(stage),
          plan,
        });
    }
  }

  planOf(store: string): StorePlan {
    return this.#entries.get(store)!.plan;
  }

  tasksOf(store: string): number {
    const { stage, isGlobal } = this.#entries.get(store)!;
    return isGlobal ? 1 : this.#view.tasksOf(stage);
  }

  /**
   * Returns a store only if its task is active, because other tasks have incomplete rows. Use it
   * before the next `await`.
   */
  local(store: string, partition: number): CommittedStore | undefined {
    const entry = this.#entries.get(store);
    const task = entry && this.#view.task(entry.stage, partition);
    return task?.role === "active" ? task.state.committed(store) : undefined;
  }

  otherOwner(
    store: string,
    partition: number,
  ): { readonly endpoint: string | undefined } | undefined {
    const { stage, isGlobal } = this.#entries.get(store)!;
    const owner = isGlobal ? undefined : this.#view.ownerOf(stage, partition);
    return owner?.isLocal === false ? owner : undefined;
  }

  async topicOf(store: string, call: CallOptions): Promise<StoreTopic> {
    const topic = this.#view.changelogOf(store);
    const { admin } = this.#view.kafka;
    const { partitions } = await admin.describeTopic(topic, call);
    const [setting] = await admin
      .describeConfigs({ type: "topic", name: topic }, { ...call, names: ["delete.retention.ms"] })
      .catch((thrown: unknown) => {
        if (thrown instanceof AuthorizationError) return [];
        throw thrown;
      });
    return {
      topic,
      partitions: partitions.length,
      deleteRetentionMs: Number(setting?.value ?? DEFAULT_DELETE_RETENTION_MS),
    };
  }
}
