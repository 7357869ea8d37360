import { planVoterAddition, planVoterRemoval } from "../../../changes/cluster/voter-change.ts";
import { isSilent } from "../../../admin/health/quorum-health.ts";
import {
  describeMetadataQuorum,
  latestObserver,
  successorOf,
  type QuorumDescription,
  type QuorumReplica,
} from "../../../../libraries/client/calls/quorum.ts";
import type { QuorumVoter } from "../../../../server/config/listeners.ts";
import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";

export const quorumAdd = changeCommand({
  name: "quorum add",
  about: "Make controllers that follow the metadata log voters of the quorum",
  details: "This changes only the vote. To add a node in all its roles, use moldau node add.",
  args: [{ name: "<id@host:port...>", about: "as in controller.quorum.voters" }],
  options: {},
  examples: [
    ["moldau quorum add 4@four:9093", "controller 4 votes from now on"],
    ["moldau quorum add 3@three:9093", "voter 3 has a new disk, which replaces the lost one"],
  ],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const added = args.map(addressOf);
    const cluster = await connect();
    const quorum = await describeMetadataQuorum(cluster);
    const replicas = added.map((address) => findReplica(quorum, address));
    return carryOut(terminal, options, planVoterAddition(cluster, quorum, replicas));
  },
});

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

/** Voters continue as observers. */
export const quorumRemove = changeCommand({
  name: "quorum remove",
  about: "Remove controllers from the voters of the quorum",
  details: "This changes only the vote. To remove a node from the cluster, use moldau node remove.",
  args: [{ name: "<id...>", about: "ids of the controllers" }],
  options: {},
  examples: [["moldau quorum remove 3", "controller 3 only follows the log from now on"]],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const ids = idsOf(args);
    const cluster = await connect();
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
    const plan = await planVoterRemoval(cluster, quorum, removed);
    const replan = async () =>
      planVoterRemoval(cluster, await describeMetadataQuorum(cluster), removed);
    return carryOut(terminal, options, { ...plan, replan });
  },
});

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
