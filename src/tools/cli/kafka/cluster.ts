import { planUnregistration } from "../../changes/cluster/unregistration.ts";
import { describeCluster } from "../../../libraries/client/calls/brokers.ts";
import { apiOf } from "../../../common/protocol/apis.ts";
import { command } from "../command-line/command.ts";
import { dryRunOption } from "../command-line/common-options.ts";
import { flag, text, whole, fileName } from "../command-line/option.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { kafkaCommand, kafkaOptions, kafkaTable, needed, formerConfig } from "./options.ts";
import { runPlan, throwFirstError } from "./plans.ts";

/** kafka-cluster.sh has short flags, unlike the others. */
const clusterFlags = {
  "bootstrap-server": text({ short: "b", takes: "host:port,…", about: "addresses of brokers" }),
  "command-config": fileName({ short: "c", about: "properties file of a client" }),
  "bootstrap-controller": text({
    short: "C",
    takes: "host:port,…",
    about: "addresses of controllers, in place of brokers",
  }),
  config: formerConfig,
};

export const kafkaClusterClusterId = kafkaCommand({
  name: "kafka-cluster cluster-id",
  about: "Show the id of the cluster",
  options: clusterFlags,
  async run({ terminal, connect }): Promise<ExitCode> {
    const cluster = await connect();
    await write(terminal.stdout, `Cluster ID: ${cluster.clusterId ?? "(none)"}\n`);
    return ExitCode.ok;
  },
});

export const kafkaClusterListEndpoints = kafkaCommand({
  name: "kafka-cluster list-endpoints",
  about: "List the addresses of the brokers",
  options: { ...clusterFlags, "include-fenced-brokers": flag({ about: "include fenced brokers" }) },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const includeFencedBrokers = options["include-fenced-brokers"];
    const { isOfControllers } = cluster;
    if (includeFencedBrokers && isOfControllers) {
      throw usageProblem("--include-fenced-brokers needs --bootstrap-server");
    }
    // Controllers name each other without a leader too.
    const brokers = isOfControllers
      ? Array.from(cluster.brokers, ([id, node]) => ({ id, ...node, isFenced: false }))
      : (await describeCluster(cluster, { includeFencedBrokers })).brokers;
    const table = kafkaTable(brokers, [
      { title: "ID", of: ({ id }) => id, width: 10 },
      { title: "HOST", of: ({ host }) => host, width: 0 },
      { title: "PORT", of: ({ port }) => port, width: 10 },
      { title: "RACK", of: ({ rack }) => rack ?? "null", width: 10 },
      !isOfControllers && {
        title: "STATE",
        of: ({ isFenced }) => (isFenced ? "fenced" : "unfenced"),
        width: 10,
      },
      { title: "ENDPOINT_TYPE", of: () => (isOfControllers ? "controller" : "broker") },
    ]);
    await write(terminal.stdout, table);
    return ExitCode.ok;
  },
});

export const kafkaClusterUnregister = kafkaCommand({
  name: "kafka-cluster unregister",
  about: "Unregister a broker that will not return",
  options: {
    ...clusterFlags,
    id: whole({ short: "i", takes: "id", min: 0, about: "id of the broker" }),
    controller: flag({ about: "unregister a controller instead" }),
    ...dryRunOption,
  },
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const id = needed(options, "id");
    const kind = options.controller ? "controller" : "broker";
    const cluster = await connect();
    const plan = await planUnregistration(cluster, kind, id);
    throwFirstError(await runPlan(terminal, cluster, plan, options));
    if (options["dry-run"]) return reportDryRun(terminal, [`unregister ${kind} ${id}`]);
    const noun = options.controller ? "Controller" : "Broker";
    await write(terminal.stdout, `${noun} ${id} is no longer registered.\n`);
    return ExitCode.ok;
  },
});

export const kafkaClusterUnregisterController = command({
  name: "kafka-cluster unregister-controller",
  about: "Unregister a controller that will not return",
  options: {
    ...clusterFlags,
    id: whole({ short: "i", takes: "id", min: 0, about: "id of the controller" }),
    ...dryRunOption,
  },
  run({ terminal, args, options }): Promise<ExitCode> {
    return kafkaClusterUnregister.run({
      terminal,
      args,
      options: { ...options, controller: true },
    });
  },
});

/** Prints the APIs of each broker; many health checks run it. */
export const kafkaBrokerApiVersions = kafkaCommand({
  name: "kafka-broker-api-versions",
  options: kafkaOptions,
  async run({ terminal, connect }): Promise<ExitCode> {
    const cluster = await connect();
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
  },
});

export const kafkaClusterApiVersions = command({
  name: "kafka-cluster api-versions",
  about: "Show the APIs that each broker serves",
  options: clusterFlags,
  run: (call) => kafkaBrokerApiVersions.run(call),
});
