import { isBroker } from "../../../changes/placement/loop/decide-job.ts";
import { Observer } from "../../../changes/placement/loop/observer.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { notFound } from "../../parsing/name-patterns.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { brokerAdd, brokerRemove, clusterBalance } from "../../specs/cluster.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { runJob } from "./move-replicas.ts";

/** The ids of the brokers that the arguments name. */
async function find(cluster: Cluster, args: readonly string[]): Promise<number[]> {
  const wrong = args.find((arg) => !/^\d+$/.test(arg));
  if (wrong !== undefined) {
    throw usageProblem(`"${wrong}" is not a broker id`, "see: moldau broker list");
  }
  const observed = await new Observer(cluster).observe();
  const missing = args.find((arg) => !isBroker(observed, Number(arg)));
  if (missing === undefined) return [...new Set(args.map(Number))];
  throw notFound(
    "broker",
    missing,
    observed.brokers.map(({ id }) => String(id)),
  );
}

/** `moldau broker add`: a broker that has just joined gets its share of the replicas. */
export function runAdd(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof brokerAdd>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const brokers = await find(cluster, args);
    return runJob(
      terminal,
      options,
      cluster,
      { kind: "add", brokers },
      "No move would distribute the replicas more evenly.",
    );
  });
}

/** `moldau broker remove`: moves all replicas to the other brokers, and unregisters a broker that has stopped. */
export function runRemove(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof brokerRemove>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const brokers = await find(cluster, args);
    return runJob(
      terminal,
      options,
      cluster,
      { kind: "remove", brokers },
      `No partition has a replica on ${args.join(", ")}.`,
    );
  });
}

/** `moldau cluster balance`: evens out bytes, replicas and leaders over brokers and log directories. */
export function runBalance(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof clusterBalance>,
): Promise<ExitCode> {
  return withCluster(terminal, options, (cluster) =>
    runJob(terminal, options, cluster, { kind: "balance" }, "No move would improve the balance."),
  );
}
