import {
  describeMetadataQuorum,
  latestObserver,
  successorOf,
  type QuorumDescription,
  type QuorumReplica,
} from "../../../client/admin/quorum.ts";
import type { QuorumVoter } from "../../../config/listeners.ts";
import { ZERO_UUID } from "../../../core/uuid.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { quorumAdd, quorumRemove } from "../../specs/cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { isSilent } from "../../../client/admin/health/quorum-health.ts";
import { planVoterAddition, planVoterRemoval } from "../../../changes/cluster/voter-change.ts";

/** `moldau quorum add`: controllers that follow the metadata log become voters, also in place of their lost disks. */
export function runAdd(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof quorumAdd>,
): Promise<ExitCode> {
  const added = args.map(addressOf);
  return withCluster(terminal, options, async (cluster) => {
    const quorum = await describeMetadataQuorum(cluster);
    const replicas = added.map((address) => findReplica(quorum, address));
    return carryOut(terminal, options, planVoterAddition(cluster, quorum, replicas));
  });
}

/** The replica of the metadata log that an argument means. After the loss of a disk, that is the new one. */
function findReplica(quorum: QuorumDescription, { id, host, port }: QuorumVoter): QuorumReplica {
  const { voters, observers } = quorum;
  // Controllers have a listener of the same name on every node.
  const endpoints = [{ name: voters[0]?.endpoints[0]?.name ?? "CONTROLLER", host, port }];
  const voter = voters.find(({ replicaId }) => replicaId === id);
  if (voter === undefined) {
    const observer = latestObserver(observers, id);
    if (observer === undefined) throw notFollowing(id);
    return { ...observer, endpoints };
  }
  const successor = successorOf(quorum, voter);
  if (successor === undefined) {
    if (isSilent(quorum, voter)) throw silentVoter(id);
    return voter;
  }
  if (successor.lastCaughtUpTimestamp === null) throw stillFetching(id);
  return { ...successor, endpoints };
}

function silentVoter(id: number): Problem {
  return new Problem(
    "MLD3010",
    `controller ${id} is a voter, but does not fetch the metadata log`,
    {
      exitCode: ExitCode.notFound,
      remedy: "start it; with a new disk, run this command again when it has started",
    },
  );
}

function stillFetching(id: number): Problem {
  return new Problem("MLD3010", `controller ${id} does not have the whole metadata log yet`, {
    remedy: "run this command again when moldau quorum replication shows no lag for it",
  });
}

/** Reads `4@four:9093`, as in `controller.quorum.voters`. */
export function addressOf(text: string): QuorumVoter {
  const match = /^(\d{1,10})@(.+):(\d{1,5})$/.exec(text);
  const [, id, host = "", port] = match ?? [];
  if (match !== null && Number(port) <= 0xffff) {
    return { id: Number(id), host: host.replace(/^\[|\]$/g, ""), port: Number(port) };
  }
  throw usageProblem(
    `"${text}" is not the address of a controller`,
    "write its id, host and port of its listener for controllers, such as 4@four:9093",
  );
}

/** `moldau quorum remove`: voters go on as observers. */
export function runRemove(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof quorumRemove>,
): Promise<ExitCode> {
  const ids = idsOf(args);
  return withCluster(terminal, options, async (cluster) => {
    const quorum = await describeMetadataQuorum(cluster);
    const { voters } = quorum;
    const removed = ids.map((id): QuorumReplica => {
      const voter = voters.find(({ replicaId }) => replicaId === id);
      if (voter === undefined) {
        const known = voters.map(({ replicaId }) => replicaId).join(", ");
        throw new Problem("MLD3010", `controller ${id} is not a voter`, {
          exitCode: ExitCode.notFound,
          remedy: `the voters are ${known}`,
        });
      }
      // Voters of a dynamic quorum are known by the directories of their logs.
      if ((voter.directoryId ?? ZERO_UUID) === ZERO_UUID) throw staticVoters();
      return voter;
    });
    return carryOut(terminal, options, await planVoterRemoval(cluster, quorum, removed));
  });
}

function staticVoters(): Problem {
  return new Problem("MLD3004", "the voters are static: controller.quorum.voters names them", {
    remedy: "upgrade the quorum first: moldau kafka-features upgrade --feature kraft.version=1",
  });
}

function idsOf(args: readonly string[]): number[] {
  return args.map((text) => {
    if (/^\d{1,10}$/.test(text)) return Number(text);
    throw usageProblem(`"${text}" is not the id of a controller`);
  });
}

function notFollowing(id: number): Problem {
  return new Problem("MLD3010", `controller ${id} does not follow the metadata log`, {
    exitCode: ExitCode.notFound,
    remedy: "format it with --no-initial-controllers and start it first",
  });
}
