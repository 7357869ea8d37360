import { describeCluster } from "../../client/admin/brokers.ts";
import { largest } from "../../core/lists.ts";
import { apiOf } from "../../protocol/apis.ts";
import type { Options } from "../specs/command-spec.ts";
import type {
  kafkaBrokerApiVersions,
  kafkaClusterApiVersions,
  kafkaClusterClusterId,
  kafkaClusterListEndpoints,
  kafkaClusterUnregister,
  kafkaClusterUnregisterController,
} from "../specs/kafka-tools.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { needed, kafkaTable, withKafkaCluster } from "./options.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { planUnregistration } from "../../changes/cluster/unregistration.ts";
import { runPlan, throwFirstError } from "./plans.ts";

/** `moldau kafka-cluster cluster-id`. */
export function runClusterId(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaClusterClusterId>,
): Promise<ExitCode> {
  return withKafkaCluster(terminal, options, async (cluster) => {
    await write(terminal.stdout, `Cluster ID: ${cluster.clusterId ?? "(none)"}\n`);
    return ExitCode.ok;
  });
}

/** `moldau kafka-cluster list-endpoints`. */
export function runListEndpoints(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaClusterListEndpoints>,
): Promise<ExitCode> {
  return withKafkaCluster(terminal, options, async (cluster) => {
    const includeFencedBrokers = options["include-fenced-brokers"];
    const { isOfControllers } = cluster;
    if (includeFencedBrokers && isOfControllers) {
      throw usageProblem("--include-fenced-brokers needs --bootstrap-server");
    }
    // Controllers name each other without a leader too.
    const brokers = isOfControllers
      ? Array.from(cluster.brokers, ([id, node]) => ({ id, ...node, isFenced: false }))
      : (await describeCluster(cluster, { includeFencedBrokers })).brokers;
    const hostWidth = largest(
      brokers.map(({ host }) => host.length),
      "HOST".length,
    );
    const columns = [
      { title: "ID", width: 10 },
      { title: "HOST", width: hostWidth },
      { title: "PORT", width: 10 },
      { title: "RACK", width: 10 },
      ...(isOfControllers ? [] : [{ title: "STATE", width: 10 }]),
      { title: "ENDPOINT_TYPE", width: 15 },
    ];
    const rows = brokers.map(({ id, host, port, rack, isFenced }) => [
      String(id),
      host,
      String(port),
      rack ?? "null",
      ...(isOfControllers ? ["controller"] : [isFenced ? "fenced" : "unfenced", "broker"]),
    ]);
    await write(terminal.stdout, kafkaTable(columns, rows));
    return ExitCode.ok;
  });
}

/** `moldau kafka-cluster unregister`. */
export function runUnregister(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaClusterUnregister>,
): Promise<ExitCode> {
  const id = needed(options, "id");
  const kind = options.controller ? "controller" : "broker";
  return withKafkaCluster(terminal, options, async (cluster) => {
    const plan = await planUnregistration(cluster, kind, id);
    throwFirstError(await runPlan(terminal, cluster, plan, options));
    if (options["dry-run"]) return reportDryRun(terminal, [`unregister ${kind} ${id}`]);
    const noun = options.controller ? "Controller" : "Broker";
    await write(terminal.stdout, `${noun} ${id} is no longer registered.\n`);
    return ExitCode.ok;
  });
}

/** `moldau kafka-cluster unregister-controller`. */
export function runUnregisterController(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof kafkaClusterUnregisterController>,
): Promise<ExitCode> {
  return runUnregister(terminal, args, { ...options, controller: true });
}

/** `moldau kafka-broker-api-versions`: prints the APIs of each broker; many health checks run it. */
export function runApiVersions(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaBrokerApiVersions | typeof kafkaClusterApiVersions>,
): Promise<ExitCode> {
  return withKafkaCluster(terminal, options, async (cluster) => {
    for (const [id, { host, port, rack }] of cluster.brokers) {
      const connection = await cluster.connectionTo(id, cluster.deadline());
      const lines = [...connection.versions].map(([key, [min, max]]) => {
        const api = apiOf(key);
        const range = min === max ? String(min) : `${min} to ${max}`;
        const best = api === undefined ? -1 : Math.min(max, api.maxStableVersion);
        const usable =
          api !== undefined && best >= Math.max(min, api.minVersion)
            ? `usable: ${best}`
            : "unusable";
        return `\t${api?.name ?? "UNKNOWN"}(${key}): ${range} [${usable}]`;
      });
      await write(
        terminal.stdout,
        `${host}:${port} (id: ${id} rack: ${rack ?? "null"} isFenced: false) -> (\n${lines.join(",\n")}\n)\n`,
      );
    }
    return ExitCode.ok;
  });
}
