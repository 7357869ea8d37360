import { addRaftVoter } from "../../../libraries/client/calls/quorum.ts";
import { metadataLogDirOf } from "../../../server/config/config-checks.ts";
import { readEnvironment } from "../../../server/config/environment.ts";
import { nodeListeners } from "../../../server/config/listeners.ts";
import { loadNodeConfig } from "../../../server/config/node-config.ts";
import { readMetaProperties } from "../../../server/storage/directories/meta-properties.ts";
import { command } from "../command-line/command.ts";
import { withCluster } from "../connection/with-cluster.ts";
import { readProperties, readPropertiesText } from "../files/read-file.ts";
import { valueSourcesOf } from "../files/value-sources.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { connectionOptions, kafkaOptions, needed, validationFlag } from "./options.ts";

/** Kafka's default of `log.dir`. */
const DEFAULT_DIRECTORY = "/tmp/kafka-logs";

/**
 * Runs on the machine of the new controller: its `server.properties` is the
 * command config, and its data directory has the directory id.
 */
export const kafkaMetadataQuorumAddController = command({
  name: "kafka-metadata-quorum add-controller",
  about: "Make the controller of this machine a voter; --command-config is its server.properties",
  options: { ...kafkaOptions, "dry-run": validationFlag },
  run({ terminal, options }): Promise<ExitCode> {
    const file = needed(options, "command-config");
    const { config } = loadNodeConfig({
      sources: valueSourcesOf(terminal),
      dataDirectory: DEFAULT_DIRECTORY,
      file: { name: file, text: readPropertiesText(file) },
      environment: readEnvironment({ KAFKA_OPTS: terminal.env["KAFKA_OPTS"] }),
    });
    if (!config.get("process.roles").includes("controller")) {
      throw usageProblem(`process.roles in ${file} does not contain controller`);
    }
    const folder = metadataLogDirOf(config);
    const directoryId = readMetaProperties(terminal.platform.disk, folder)?.directoryId;
    if (directoryId === undefined)
      throw usageProblem(`${folder} has no meta.properties with an id`);
    const endpoints = nodeListeners(config).advertisedControllers.map(({ name, host, port }) => {
      return { name, host: host === "" ? "localhost" : host, port };
    });
    const addresses = endpoints.map(({ name, host, port }) => `${name}://${host}:${port}`);
    const what =
      `controller ${config.nodeId} with directory id ${directoryId} ` +
      `and endpoints: ${addresses.join(", ")}`;
    const connection = connectionOptions(
      { ...options, "command-config": undefined },
      loginIn(file),
    );
    return withCluster(terminal, connection, async (cluster) => {
      if (options["dry-run"]) {
        await write(terminal.stdout, `DRY RUN of adding ${what}\n`);
        return ExitCode.ok;
      }
      await addRaftVoter(cluster, { voterId: config.nodeId, directoryId, endpoints });
      await write(terminal.stdout, `Added ${what}\n`);
      return ExitCode.ok;
    });
  },
});

/** Kafka's tool also connects with the node's file. Without `security.protocol`, its TLS and SASL settings are only the node's. */
function loginIn(file: string): ReadonlyMap<string, string> {
  const properties = readProperties(file);
  if (!properties.has("security.protocol")) return new Map();
  return new Map([...properties].filter(([name]) => /^(?:security|sasl|ssl|config)\./.test(name)));
}
