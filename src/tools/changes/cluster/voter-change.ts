import {
  addRaftVoter,
  describeMetadataQuorum,
  removeRaftVoter,
  type QuorumDescription,
  type QuorumReplica,
  type VoterKey,
} from "../../../libraries/client/calls/quorum.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { removeVoterSafely, voterKeyOf } from "../placement/loop/remove-voter.ts";
import {
  AUTO_JOIN,
  isFetching,
  quorumWarnings,
  rejoinWarnings,
  voterOf,
} from "../placement/loop/voter-steps.ts";
import { applyInTurn, difference, type Change, type Plan } from "../plan.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY, readSettings } from "../risks/optional-reads.ts";
import { singleChange } from "../single-change.ts";

export interface VoterChange extends Change {
  readonly replica: QuorumReplica;
  /** The entry of the same node with a disk that is lost. */
  readonly replaced?: QuorumReplica | undefined;
}

export function voterChangeOf(action: "add" | "remove", replica: QuorumReplica): VoterChange {
  const endpoints = replica.endpoints.map(({ name, host, port }) => `${name}://${host}:${port}`);
  const [before, after] = action === "add" ? [null, endpoints.join()] : [endpoints.join(), null];
  const differences = [difference("endpoints", before, after)];
  return { kind: "voter", name: String(replica.replicaId), action, differences, replica };
}

/** Plans to make controllers voters, also in place of their lost disks. */
export function planVoterAddition(
  cluster: Cluster,
  quorum: QuorumDescription,
  added: readonly QuorumReplica[],
): Plan<VoterChange> {
  return {
    changes: added.map((replica): VoterChange => {
      const change = voterChangeOf("add", replica);
      const replaced = voterOf(quorum, replica.replicaId);
      if (replaced === undefined) return change;
      if (replaced.directoryId === replica.directoryId)
        return { ...change, differences: [], settled: { result: "unchanged" } };
      const directory = difference("directoryId", replaced.directoryId, replica.directoryId);
      return { ...change, differences: [...change.differences, directory], replaced };
    }),
    // The quorum makes one change at a time.
    apply: (open) =>
      applyInTurn(open, async ({ replica, replaced }) => {
        // A node has only one entry, so the entry of its lost disk goes first.
        if (replaced !== undefined) await removeVoterSafely(cluster, replaced);
        await addRaftVoter(cluster, { ...voterKeyOf(replica), endpoints: replica.endpoints });
        return {};
      }),
  };
}

/** Each voter is removed only if a majority of the others runs. */
export async function planVoterRemoval(
  cluster: Cluster,
  quorum: QuorumDescription,
  voters: readonly QuorumReplica[],
): Promise<Plan<VoterChange>> {
  const ids = voters.map(({ replicaId }) => replicaId);
  return {
    changes: voters.map((voter) => voterChangeOf("remove", voter)),
    warnings: await removalWarnings(cluster, quorum, ids),
    question: `Remove ${ids.join(", ")} from the voters of the quorum?`,
    apply: (open) =>
      applyInTurn(open, ({ replica }) => removeVoterSafely(cluster, replica).then(() => ({}))),
  };
}

/** Has the same warnings as {@link planVoterRemoval}, but leaves all checks to the controller, as Kafka's tool does. */
export async function planUncheckedVoterRemoval(cluster: Cluster, key: VoterKey): Promise<Plan> {
  const { voterId } = key;
  const quorum = await orUnknown(describeMetadataQuorum(cluster, BRIEFLY));
  const warnings =
    quorum === undefined
      ? [
          `The quorum cannot be described, so it is unknown whether it has a majority without voter ${voterId}.`,
        ]
      : await removalWarnings(cluster, quorum, [voterId]);
  return singleChange(
    { kind: "voter", name: String(voterId), action: "remove", differences: [], warnings },
    () => removeRaftVoter(cluster, key),
  );
}

async function removalWarnings(
  cluster: Cluster,
  quorum: QuorumDescription,
  ids: readonly number[],
): Promise<string[]> {
  const leaving = ids.filter((id) => voterOf(quorum, id) !== undefined);
  if (leaving.length === 0) return [];
  const running = leaving.filter((id) => isFetching(quorum, id));
  // Brokers do not describe the settings of a dedicated controller.
  const reachable = running.filter((id) => cluster.brokers.has(id));
  const settings = await readSettings(
    cluster,
    reachable.map((id) => ({ type: "broker", name: String(id) })),
    [AUTO_JOIN],
  );
  return [
    ...quorumWarnings(quorum, leaving),
    ...running.flatMap((id) => rejoinWarnings(id, settings[reachable.indexOf(id)])),
  ];
}
