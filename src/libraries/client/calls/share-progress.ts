import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { rerunGroupOf, ownerOfRerunGroup } from "../failures/rerun-group.ts";
import type { Outcome } from "./outcome.ts";
import { beginningAtEarliest } from "./share-beginning.ts";
import { listShareGroupOffsets, type ShareGroupOffset } from "./share-offsets.ts";

/** All offsets that the lag of a share group follows from. **Its reruns count**, because a queue moves its failing jobs there. */
export interface ShareProgress {
  readonly offsets: readonly ShareGroupOffset[];
  readonly beginsAtEarliest: boolean;
  /** The offsets of its rerun group, which begins at the first record. `undefined` if they cannot be read. */
  readonly reruns: readonly ShareGroupOffset[] | undefined;
}

export async function shareProgressOf(
  cluster: Cluster,
  groups: readonly string[],
  call: () => CallOptions,
): Promise<Outcome<ShareProgress>[]> {
  // In this order, a job that is being moved is not missed.
  const own = await listShareGroupOffsets(cluster, groups, call());
  const owners = groups.filter((group) => ownerOfRerunGroup(group) === undefined);
  const reruns = await listShareGroupOffsets(cluster, owners.map(rerunGroupOf), call());
  const unstarted = own.filter(({ value }) => value?.some((one) => one.startOffset === null));
  const names = unstarted.map(({ name }) => name);
  const early = await beginningAtEarliest(cluster, names, call());
  return own.map((outcome) => {
    if (outcome.error !== undefined) return outcome;
    const { name, value: offsets } = outcome;
    const { value, error } = reruns[owners.indexOf(name)] ?? {};
    const isNone = error === undefined || error.code === "GROUP_ID_NOT_FOUND";
    const known = value ?? (isNone ? [] : undefined);
    return { ...outcome, value: { offsets, beginsAtEarliest: early.has(name), reruns: known } };
  });
}
