import { join } from "node:path";
import { goClient, here, nodeClients, python } from "./cache.ts";
import { clientPart, type ClientProgram } from "./client-program.ts";
import { javaProgram } from "./java.ts";
import type { Part, PartWithOwnBrokers } from "./part.ts";
import { applyPart } from "./parts/apply.ts";
import { authorizationPart } from "./parts/authorization.ts";
import { batchReadersPart } from "./parts/batch-readers.ts";
import { cliPart } from "./parts/cli.ts";
import { clientClusterPart } from "./parts/client-cluster.ts";
import { clientMemoryPart } from "./parts/client-memory.ts";
import { clientRestartPart } from "./parts/client-restart.ts";
import { clientSecurityPart } from "./parts/client-security.ts";
import { clientSharePart } from "./parts/client-share.ts";
import { clientTelemetryPart } from "./parts/client-telemetry.ts";
import { ownClientPart } from "./parts/client.ts";
import { damagePart } from "./parts/damage.ts";
import { debeziumPart } from "./parts/debezium.ts";
import { loginsPart } from "./parts/logins.ts";
import { compactionPart } from "./parts/compaction.ts";
import { connectPart } from "./parts/connect.ts";
import { crossReadingPart, crossReadingPartOf } from "./parts/cross-reading.ts";
import { differentialPart } from "./parts/differential.ts";
import { dropInPart } from "./parts/drop-in.ts";
import { examplesPart } from "./parts/examples.ts";
import { controllerToolsPart } from "./parts/controller-tools.ts";
import { failuresPart } from "./parts/failures.ts";
import { flinkPart } from "./parts/flink.ts";
import { javaToolsPart } from "./parts/java-tools.ts";
import { kcatPart } from "./parts/kcat.ts";
import { keyStoresPart } from "./parts/key-stores.ts";
import { mixedClusterPart } from "./parts/mixed-cluster.ts";
import { mixedCrashPart } from "./parts/mixed-crash.ts";
import { mixedVotersPart } from "./parts/mixed-voters.ts";
import { mixedGroupPart, ownMemberPart } from "./parts/mixed-group.ts";
import { olderKafkaPart } from "./parts/older-kafka.ts";
import { refusedLoginsPart } from "./parts/refused-logins.ts";
import { schemasPart } from "./parts/schemas.ts";
import { sendfilePart } from "./parts/sendfile.ts";
import { springPart } from "./parts/spring.ts";
import { streamKillsParts } from "./parts/stream-kills.ts";
import { streamsPart } from "./parts/streams.ts";
import { swapPart } from "./parts/swap.ts";
import {
  adminMethodsPart,
  consoleExamplesPart,
  docsPart,
  migrationPart,
  movesPart,
} from "./parts/test-files.ts";
import { tieringPart } from "./parts/tiering.ts";
import { toolEffectsPart } from "./parts/tool-effects.ts";
import { versionsPart } from "./parts/versions.ts";

const confluentKafka: ClientProgram = {
  name: "confluent-kafka",
  command: async () => [await python(), join(here, "python", "confluent_client.py")],
};

const aiokafka: ClientProgram = {
  name: "aiokafka",
  command: async () => [await python(), join(here, "python", "aiokafka_client.py")],
};

const franzGo: ClientProgram = {
  name: "franz-go",
  command: async () => [await goClient()],
};

/** Moldau's own, in groups with the others. */
const moldauClient: ClientProgram = {
  name: "moldau",
  command: () => Promise.resolve([process.execPath, join(here, "moldau-client", "client.ts")]),
};

const nodeProgram = (name: string): ClientProgram => ({
  name,
  command: async () => [process.execPath, join(await nodeClients(), `${name}.mjs`)],
});

const [kafkajs, platformatic] = [nodeProgram("kafkajs"), nodeProgram("platformatic")];
/** The client in Go takes too long to build for the core. */
const quicklyFetched = [confluentKafka, aiokafka, javaProgram, kafkajs, platformatic];

/** The parts of `.ci/run`. In an empty clone they take about two minutes on two cores. */
export const coreParts: readonly (Part | PartWithOwnBrokers)[] = [
  versionsPart,
  kcatPart,
  clientPart(confluentKafka),
  clientPart(javaProgram),
  crossReadingPart(quicklyFetched),
  swapPart({ name: "swap", first: "moldau", second: "kafka" }, ["kill -9"]),
];

/** The parts of the release check in which other clients, tools and frameworks use Moldau. */
export const clientParts: readonly (Part | PartWithOwnBrokers)[] = [
  examplesPart,
  ...[aiokafka, franzGo, kafkajs, platformatic].map(clientPart),
  dropInPart(kafkajs),
  mixedGroupPart([javaProgram, confluentKafka, franzGo, aiokafka]),
  ownMemberPart([
    { assignor: "range", clients: [moldauClient, javaProgram, confluentKafka] },
    { assignor: "roundrobin", clients: [javaProgram, moldauClient, confluentKafka] },
    { assignor: "sticky", clients: [moldauClient, javaProgram] },
    { assignor: "cooperative-sticky", clients: [moldauClient, javaProgram, confluentKafka] },
    { assignor: "default", clients: [confluentKafka, moldauClient, javaProgram] },
    { assignor: "new", clients: [moldauClient, javaProgram, confluentKafka] },
  ]),
  crossReadingPartOf(franzGo, quicklyFetched),
  schemasPart,
  javaToolsPart,
  controllerToolsPart,
  toolEffectsPart,
  swapPart({ name: "swap-from-kafka", first: "kafka", second: "moldau" }, [
    "clean stop",
    "kill -9",
  ]),
  compactionPart,
  sendfilePart,
  streamsPart,
  ...streamKillsParts,
  failuresPart,
  springPart,
  flinkPart,
  connectPart,
  debeziumPart,
  cliPart,
  applyPart,
];

/** The parts of the release check that compare Moldau with Apache Kafka's brokers, or mix the two. */
export const brokerParts: readonly (Part | PartWithOwnBrokers)[] = [
  ownClientPart,
  clientSecurityPart,
  refusedLoginsPart,
  keyStoresPart,
  batchReadersPart,
  authorizationPart,
  differentialPart,
  loginsPart,
  clientClusterPart,
  clientSharePart,
  clientRestartPart,
  clientTelemetryPart,
  clientMemoryPart,
  mixedClusterPart,
  mixedCrashPart,
  mixedVotersPart,
  damagePart,
  olderKafkaPart,
  tieringPart,
  migrationPart,
  movesPart,
  docsPart,
  consoleExamplesPart,
  adminMethodsPart,
];

/** The whole suite, in order. */
export const parts = [...coreParts, ...clientParts, ...brokerParts];
