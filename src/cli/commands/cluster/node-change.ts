import type { Job, JoiningNode } from "../../../changes/placement/loop/job.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { nodeAdd } from "../../specs/cluster.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { runJob } from "./move-replicas.ts";
import { addressOf } from "./quorum-change.ts";

type NodeOptions = Options<typeof nodeAdd>;

const NODE_ID_MAX = 2 ** 31 - 1;

/** `moldau node add`: a controller becomes a voter, and a broker gets its share of the replicas. */
export function runAdd(
  terminal: Terminal,
  [node = ""]: readonly string[],
  options: NodeOptions,
): Promise<ExitCode> {
  return run(terminal, options, { kind: "nodes", joining: parseNode(node) });
}

/** `moldau node remove`: a node gives up its replicas and its vote, and is unregistered once it has stopped. */
export function runRemove(
  terminal: Terminal,
  [node = ""]: readonly string[],
  options: NodeOptions,
): Promise<ExitCode> {
  return run(terminal, options, { kind: "nodes", leaving: parseId(node) });
}

/** `moldau node replace`: another node, or the same one with a new disk, takes over the replicas and the vote. */
export function runReplace(
  terminal: Terminal,
  [old = "", successor]: readonly string[],
  options: NodeOptions,
): Promise<ExitCode> {
  return run(terminal, options, {
    kind: "nodes",
    leaving: parseNode(old).id,
    joining: parseNode(successor ?? old),
  });
}

function run(terminal: Terminal, options: NodeOptions, job: Job): Promise<ExitCode> {
  return withCluster(terminal, options, (cluster) =>
    runJob(terminal, options, cluster, job, "There is nothing to change."),
  );
}

function parseNode(text: string): JoiningNode {
  if (!text.includes("@")) return { id: parseId(text) };
  const { id, host, port } = addressOf(text);
  return { id, address: { host, port } };
}

function parseId(text: string): number {
  if (/^\d+$/.test(text) && Number(text) <= NODE_ID_MAX) return Number(text);
  throw usageProblem(`"${text}" is not a node id`, "see: moldau cluster");
}
