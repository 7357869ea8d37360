import { describeCluster, unregisterBroker } from "../../../client/admin/brokers.ts";
import { planMoves } from "../../../client/admin/placement/partition-moves.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { notFound } from "../../parsing/name-patterns.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { brokerAdd, brokerRemove } from "../../specs/cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { moveReplicas, movesOf } from "./move-replicas.ts";

/** The registered brokers of the arguments. */
async function find(cluster: Cluster, args: readonly string[]) {
  const wrong = args.find((arg) => !/^\d+$/.test(arg));
  if (wrong !== undefined) {
    throw usageProblem(`"${wrong}" is not a broker id`, "see: moldau broker list");
  }
  const { brokers } = await describeCluster(cluster, { includeFencedBrokers: true });
  return args.map((arg) => {
    const broker = brokers.find(({ id }) => id === Number(arg));
    const ids = brokers.map(({ id }) => String(id));
    if (broker === undefined) throw notFound("broker", arg, ids);
    return broker;
  });
}

/** `moldau broker add`: a broker that has just joined gets its share of the replicas. */
export function runAdd(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof brokerAdd>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const brokers = (await find(cluster, args)).map(({ id }) => id);
    return carryOut(terminal, options, {
      changes: movesOf(await planMoves(cluster, { kind: "add", brokers })),
      apply: (moves) => moveReplicas(terminal, options, cluster, moves),
      empty: "The replicas are already evenly distributed.",
    });
  });
}

/** `moldau broker remove`: moves all replicas to the other brokers, and unregisters a broker that has stopped. */
export function runRemove(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof brokerRemove>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const named = await find(cluster, args);
    const brokers = named.map(({ id }) => id);
    const code = await carryOut(terminal, options, {
      changes: movesOf(await planMoves(cluster, { kind: "remove", brokers })),
      apply: (moves) => moveReplicas(terminal, options, cluster, moves),
      empty: `No partition has a replica on ${args.join(", ")}.`,
    });
    if (code !== ExitCode.ok || options["dry-run"] || options["no-wait"]) return code;
    for (const { id, isFenced } of named) {
      if (isFenced) await unregisterBroker(cluster, id);
      const next = isFenced
        ? `Broker ${id} is not part of the cluster any more.`
        : `Broker ${id} has no replicas now. Stop it, then run this command again to unregister it.`;
      await write(terminal.stderr, `${next}\n`);
    }
    return code;
  });
}
