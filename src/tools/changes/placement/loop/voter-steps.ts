/** Decides how the voters change when a node joins or leaves. */
import { countText } from "../../../../common/core/quantity-text.ts";
import { isSilent, voterStateOf } from "../../../admin/health/quorum-health.ts";
import {
  latestObserver,
  successorOf,
  type QuorumDescription,
  type QuorumEndpoint,
  type QuorumReplica,
} from "../../../../libraries/client/calls/quorum.ts";
import { bucketHint } from "../plan/refusals.ts";
import { notReady, refused, type JoiningNode, type NodeStep } from "./job.ts";
import { listOf, type BrokerState } from "./observation.ts";

const ROLES = "process.roles";
const LISTENER_NAMES = "controller.listener.names";
const LISTENERS = ["advertised.listeners", "listeners"];
export const AUTO_JOIN = "controller.quorum.auto.join.enable";
export const ROLE_SETTINGS: readonly string[] = [ROLES, LISTENER_NAMES, ...LISTENERS, AUTO_JOIN];
/** A leader holds a fetch for up to 500 ms, and may count it again when it answers. */
const LATE_FETCH_MS_MAX = 750;
const EVERY_INTERFACE = ["", "0.0.0.0", "::"];

export function voterOf(quorum: QuorumDescription | null, id: number): QuorumReplica | undefined {
  return quorum?.voters.find(({ replicaId }) => replicaId === id);
}

/** Whether a node follows the metadata log, as a voter or as an observer. */
export function isFetching(quorum: QuorumDescription | null, id: number): boolean {
  if (quorum === null) return false;
  const member = latestObserver([...quorum.voters, ...quorum.observers], id);
  return member !== undefined && !isSilent(quorum, member);
}

/** Whether a node has run after the earlier description. Only the times of one leader can be compared. */
export function hasFetchedSince(
  earlier: QuorumDescription,
  later: QuorumDescription,
  id: number,
): boolean {
  if (id === later.leaderId) return true;
  const sinceMs = voterOf(earlier, earlier.leaderId)?.lastFetchTimestamp ?? -Infinity;
  const fetchMs =
    latestObserver([...later.voters, ...later.observers], id)?.lastFetchTimestamp ?? -1;
  return earlier.leaderEpoch === later.leaderEpoch && fetchMs > sinceMs + LATE_FETCH_MS_MAX;
}

/** Whether a running node would make itself a voter again. */
export function joinsByItself(broker: BrokerState | undefined): boolean {
  return settingOf(broker, AUTO_JOIN).includes("true");
}

/** A warning if a running voter would undo its removal, or if its settings are unknown. */
export function rejoinWarnings(
  id: number,
  settings: BrokerState["settings"] | undefined,
): string[] {
  const effect = "makes itself a voter again within seconds";
  if ((settings?.size ?? 0) === 0)
    return [
      `The settings of node ${id} are unknown. If it has ${AUTO_JOIN}=true, it ${effect}, unless you stop it first.`,
    ];
  if (settings?.get(AUTO_JOIN)?.value !== "true") return [];
  return [
    `Node ${id} has ${AUTO_JOIN}=true, so it ${effect}. Stop it first, or restart it without that setting.`,
  ];
}

/** The steps that make a node a voter, if it is a controller. */
export function joinSteps(
  quorum: QuorumDescription,
  node: JoiningNode,
  broker: BrokerState | undefined,
): NodeStep[] {
  const { id, address, knownEndpoints = [] } = node;
  if (!isFetching(quorum, id) || broker?.isAnswering === false) {
    throw notReady(
      `node ${id} is not in service`,
      `Start it first, or wait longer for it with --timeout.${bucketHint(broker)}`,
    );
  }
  const voter = voterOf(quorum, id);
  const observer =
    voter === undefined ? latestObserver(quorum.observers, id) : successorOf(quorum, voter);
  if (observer === undefined) return [];
  if (broker?.settingsError !== undefined) throw broker.settingsError;
  if (broker !== undefined && !settingOf(broker, ROLES).includes("controller")) {
    if (voter === undefined && address === undefined) return [];
    throw refused(
      `node ${id} is not a controller, so it cannot vote`,
      `Add controller to its ${ROLES}.`,
    );
  }
  requireDynamic(quorum);
  const name = quorum.voters[0]?.endpoints[0]?.name ?? "CONTROLLER";
  const reported =
    broker === undefined ? (voter?.endpoints ?? knownEndpoints) : endpointsOf(broker);
  const endpoints = address === undefined ? reported : [{ name, ...address }];
  if (endpoints.length === 0) {
    throw notReady(
      `node ${id} follows the metadata log, but its address is unknown`,
      `If it is a controller, name it with its listener for controllers: moldau node add ${id}@HOST:PORT`,
    );
  }
  if (observer.lastCaughtUpTimestamp === null) {
    throw notReady(
      `node ${id} does not have the whole metadata log yet`,
      "Wait longer for it with --timeout.",
    );
  }
  const addition: NodeStep = { kind: "add-voter", id, voter: { ...observer, endpoints } };
  // A node has only one entry, so the entry of its lost disk goes first.
  return voter === undefined ? [addition] : [leaveStep(quorum, voter), addition];
}

export function leaveStep(quorum: QuorumDescription, voter: QuorumReplica): NodeStep {
  requireDynamic(quorum);
  requireMajority(quorum, voter.replicaId, (other) => voterStateOf(quorum, other) === "in-sync");
  return { kind: "remove-voter", id: voter.replicaId, voter };
}

/** A new set of voters counts at once. Without a running majority it commits nothing, not even the way back. */
export function requireMajority(
  { voters }: QuorumDescription,
  leavingId: number,
  isRunning: (voter: QuorumReplica) => boolean,
): void {
  const staying = voters.filter(({ replicaId }) => replicaId !== leavingId);
  if (staying.length === 0)
    throw refused(`node ${leavingId} is the only voter`, "Add another controller first.");
  const down = staying.filter((voter) => !isRunning(voter)).map(({ replicaId }) => replicaId);
  if (down.length * 2 < staying.length) return;
  throw notReady(
    `without voter ${leavingId} the quorum would have no majority, because these voters are down or behind: ${down.join(", ")}`,
    "Start or remove them first.",
  );
}

/** A warning if the quorum survives no failure without these voters. */
export function quorumWarnings(quorum: QuorumDescription, leaving: readonly number[]): string[] {
  const staying = quorum.voters.filter(({ replicaId }) => !leaving.includes(replicaId));
  const running = staying.filter((voter) => voterStateOf(quorum, voter) === "in-sync").length;
  if ((running - 1) * 2 > staying.length) return [];
  const effect =
    running * 2 > staying.length
      ? "will not survive the failure of another controller"
      : "would have no majority";
  return [
    `With ${running} of ${countText(staying.length, "voter")} running, the quorum ${effect}.`,
  ];
}

function requireDynamic({ voters }: QuorumDescription): void {
  if (voters.every(({ directoryId }) => directoryId !== null)) return;
  throw refused(
    "the voters are static: controller.quorum.voters names them",
    "Upgrade the quorum first: moldau kafka-features upgrade --feature kraft.version=1",
  );
}

function settingOf(broker: BrokerState | undefined, name: string): string[] {
  return listOf(broker?.settings?.get(name)?.value);
}

function endpointsOf(broker: BrokerState): QuorumEndpoint[] {
  const listeners = LISTENERS.flatMap((setting) => settingOf(broker, setting)).flatMap((text) => {
    const [, name, host = "", port] = /^(.+):\/\/\[?(.*?)\]?:([1-9]\d*)$/.exec(text) ?? [];
    if (name === undefined) return [];
    return {
      name: name.toUpperCase(),
      host: EVERY_INTERFACE.includes(host) ? broker.host : host,
      port: Number(port),
    };
  });
  return settingOf(broker, LISTENER_NAMES).flatMap(
    (wanted) => listeners.find(({ name }) => name === wanted.toUpperCase()) ?? [],
  );
}
