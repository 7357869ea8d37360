import { countText } from "../../../common/core/quantity-text.ts";
import type { UnacceptedAddress } from "../../../common/protocol/recovery-report.ts";
import { addressText } from "../../../common/wire/address.ts";
import {
  successorOf,
  type QuorumDescription,
  type QuorumReplica,
} from "../../../libraries/client/calls/quorum.ts";
import { failureText, isDown } from "./broker-health.ts";
import type { ClusterFacts } from "./cluster-facts.ts";
import { checkWith, plainCheck, type HealthCheck, type HealthProblem } from "./health-check.ts";

/** A voter that runs fetches at least twice a second. After this time, Kafka's default fetch timeout, it is behind. */
const FETCH_AGE_MAX_MS = 2000;

/** Whether a voter has stopped to fetch. */
export function isSilent(quorum: QuorumDescription, voter: QuorumReplica): boolean {
  return isOld(quorum, voter, voter.lastFetchTimestamp);
}

/** The times are those of the leader's clock, so they are compared with its own. */
function isOld(quorum: QuorumDescription, voter: QuorumReplica, time: number | null): boolean {
  if (voter.replicaId === quorum.leaderId) return false;
  const leader = quorum.voters.find(({ replicaId }) => replicaId === quorum.leaderId);
  const nowMs = leader?.lastFetchTimestamp ?? null;
  if (nowMs === null) return voter.logEndOffset < quorum.highWatermark;
  return time === null || nowMs - time > FETCH_AGE_MAX_MS;
}

export type VoterState = "in-sync" | "behind" | "lost-disk";

export function voterStateOf(quorum: QuorumDescription, voter: QuorumReplica): VoterState {
  if (successorOf(quorum, voter) !== undefined) return "lost-disk";
  return isOld(quorum, voter, voter.lastCaughtUpTimestamp) ? "behind" : "in-sync";
}

export function quorumHealth(facts: ClusterFacts, needsAllVoters: boolean): HealthCheck {
  const { quorum } = facts;
  if (quorum === "not reported")
    return plainCheck("quorum", "unknown", "not reported by the brokers");
  if (quorum === "no controller") return withoutController(facts);
  const voters = countText(quorum.voters.length, "voter");
  const unanswered = facts.isOfControllers ? facts.nodes.filter(isDown).map(({ id }) => id) : [];
  const behind = quorum.voters.filter(
    (voter) => voterStateOf(quorum, voter) !== "in-sync" || unanswered.includes(voter.replicaId),
  );
  const moved = facts.recovery?.unacceptedAddresses ?? [];
  if (behind.length === 0 && moved.length === 0)
    return plainCheck("quorum", "ok", `${voters}, led by ${quorum.leaderId}`);
  const problems = [
    ...behind.map((voter) => voterProblem(quorum, voter, unanswered.includes(voter.replicaId))),
    ...moved.map(addressProblem),
  ];
  const ids = [...behind.map(({ replicaId }) => replicaId), ...moved.map(({ voterId }) => voterId)];
  const check = checkWith("quorum", problems, Array.from(new Set(ids), String));
  const isFailed = needsAllVoters || behind.length * 2 >= quorum.voters.length;
  const count = behind.length === 0 ? "" : `${behind.length} of ${voters} behind; `;
  return { ...check, status: isFailed ? "failed" : check.status, detail: count + check.detail };
}

function addressProblem({ voterId, advertised, stored }: UnacceptedAddress): HealthProblem {
  return {
    severity: "warning",
    title: `The new address of controller ${voterId} is not accepted`,
    why: `It advertises ${advertised}, but the active controller has not reached it there, so the quorum still uses ${stored}. The next election may fail.`,
    remedy: `A correct address is accepted within seconds. Otherwise correct advertised.listeners of node ${voterId} and restart it, or check DNS, firewalls and certificates. Do not stop another controller until then.`,
  };
}

function voterProblem(
  quorum: QuorumDescription,
  voter: QuorumReplica,
  isUnanswered: boolean,
): HealthProblem {
  const { replicaId: id, lastFetchTimestamp } = voter;
  const majority = `The quorum needs ${Math.floor(quorum.voters.length / 2) + 1} of its ${countText(quorum.voters.length, "voter")}.`;
  if (voterStateOf(quorum, voter) === "lost-disk") {
    const [endpoint] = voter.endpoints;
    const address = endpoint === undefined ? "HOST:PORT" : addressText(endpoint);
    return {
      severity: "error",
      title: `Node ${id} has a new disk, and votes again after: moldau quorum add ${id}@${address}`,
      why: `The quorum knows this voter with another directory id. ${majority}`,
      remedy: "Run the command before you stop another controller.",
    };
  }
  const hasStopped = isSilent(quorum, voter);
  if (!hasStopped && !isUnanswered) {
    return {
      severity: "warning",
      title: `Controller ${id} is behind`,
      why: `It lacks ${countText(voter.lag, "record")} of the metadata log. ${majority}`,
      remedy: "A controller catches up after its start. Otherwise check its disk and its log.",
    };
  }
  const symptom = hasStopped
    ? `does not fetch from the active controller, node ${quorum.leaderId}`
    : "did not answer a request";
  return {
    severity: "warning",
    title: `Controller ${id} does not answer`,
    why: `It ${symptom}, so it is down, hangs or cannot be reached. ${majority}`,
    remedy: "Check its process and the network before you stop another controller.",
    ...(lastFetchTimestamp === null ? {} : { lastSeenMs: lastFetchTimestamp }),
  };
}

function withoutController({
  isOfControllers,
  nodes,
  configuredControllers,
}: ClusterFacts): HealthCheck {
  const configured =
    configuredControllers === undefined
      ? ""
      : ` The brokers look for controllers at ${configuredControllers.replaceAll(",", ", ")}.`;
  const next = isOfControllers
    ? ""
    : " To ask each of them, run moldau cluster health --bootstrap-controller HOST:PORT.";
  const silent = isOfControllers ? nodes.filter(isDown) : [];
  const problems: HealthProblem[] = [
    {
      severity: "error",
      title: "No active controller answers",
      why: `Without a controller no broker is fenced, no leader is elected and no topic is changed.${configured}`,
      remedy: `A majority of the controllers must run and reach each other. If one of them has an empty disk, all of them must run.${next}`,
    },
    ...silent.map((node): HealthProblem => ({
      severity: "error",
      title: `Controller ${node.id} does not answer`,
      why: failureText(node),
      remedy: "Check its process and the network.",
    })),
  ];
  return checkWith(
    "quorum",
    problems,
    silent.map(({ id }) => String(id)),
  );
}
