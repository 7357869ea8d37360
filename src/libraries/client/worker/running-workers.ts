import { sharedByCopies } from "../../../common/core/package-copies.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { ConsumerCore } from "../consumer/core/consumer-core.ts";
import { invalidArgument } from "../options/options.ts";

type Member = Pick<ConsumerCore, "cluster" | "selection" | "metrics" | "closing" | "isStopping"> & {
  readonly options: { readonly group: string | undefined };
};

/** The function of each running worker. */
const running = sharedByCopies("running-workers", new WeakMap<Cluster, Map<Member, unknown>>());

/** Whether this client has a worker of the group for the topic. */
export function hasWorker(cluster: Cluster, group: string, topic: string): boolean {
  return [...(running.get(cluster)?.keys() ?? [])].some(
    (core) =>
      core.options.group === group && !core.isStopping && core.selection.includes(topic, false),
  );
}

/**
 * Notes a running worker. Throws `INVALID_ARGUMENT` if another function of this client would get a part of its records. With
 * `sharesReruns`, any member gets the reruns of all topics.
 */
export function registerWorker(core: Member, work: unknown, { sharesReruns = false } = {}): void {
  const { cluster, options, selection, closing: signal } = core;
  const workers = running.get(cluster) ?? new Map<Member, unknown>();
  for (const [other, otherWork] of workers) {
    if (other.options.group !== options.group || other.isStopping || otherWork === work) continue;
    const topic = (other.selection.names ?? selection.names)?.find(
      (name) =>
        (sharesReruns || selection.includes(name, false)) && other.selection.includes(name, false),
    );
    if (topic === undefined) continue;
    cluster.metrics.remove(core.metrics);
    throw invalidArgument({
      message: `this client already has a worker of group ${options.group} for topic ${topic}, so each function would get only a part of the records`,
      remedy:
        "For more calls at a time, start one worker and raise its concurrency. If each function needs all records, give it its own group. To replace a worker, stop it first.",
    });
  }
  running.set(cluster, workers.set(core, work));
  signal.addEventListener("abort", () => workers.delete(core));
}
