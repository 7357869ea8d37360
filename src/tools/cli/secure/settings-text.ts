import { TIER } from "../../../server/config/tiering/tier-setting.ts";
import { addressText } from "../../../common/wire/address.ts";
import { ADMIN, MECHANISM } from "./client-files.ts";
import type { SecureFolder } from "./secure-folder.ts";

/** The common name in the certificate of the nodes. */
export const NODE_NAME = "moldau";
export const DEFAULT_PORT = 9092;

export interface SecureAddress {
  /** Names of this machine for clients on others; without one the node listens on this machine only. */
  readonly hosts: readonly string[];
  readonly port: number;
}

/** The machines of a cluster, in the order of their node ids. */
export interface Machines {
  readonly hosts: readonly string[];
  readonly port: number;
}

/**
 * The settings of a node, or of all nodes of `--brokers`. Clients log in on one listener. Nodes use others, where only
 * the nodes' own certificate is accepted.
 */
export function settingsText(folder: SecureFolder, { hosts, port }: SecureAddress): string {
  const [host] = hosts;
  const advertised =
    host === undefined
      ? ""
      : `advertised.listeners=CLIENTS://${addressText({ host, port })},NODES://127.0.0.1:0\n`;
  return `# Written by "moldau secure". Change what you like: later runs keep your edits.
listeners=CLIENTS://${host === undefined ? "127.0.0.1" : ""}:${port},NODES://127.0.0.1:0
${advertised}listener.security.protocol.map=CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL
inter.broker.listener.name=NODES
${securityText(folder.node, folder.authority)}`;
}

/** Paths are as the node sees them from its working directory. */
function securityText(node: string, authority: string): string {
  return `sasl.enabled.mechanisms=${MECHANISM}
ssl.keystore.type=PEM
ssl.keystore.location=${node}
ssl.truststore.type=PEM
ssl.truststore.location=${authority}
listener.name.nodes.ssl.client.auth=required
listener.name.controller.ssl.client.auth=required
# The first user and the nodes may do everything, others what "moldau acl" allows.
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:${ADMIN};User:CN=${NODE_NAME}
# Otherwise the first client to use a name creates its topic, with default settings.
auto.create.topics.enable=false
`;
}

const MACHINE_HEADING = '# Written by "moldau secure" for ';
/** As a notice names them. Existing folders have the first two on all machines, and the command asks the user to give the bucket to all. */
const SETTINGS_OF_ALL_MACHINES = [
  "default.replication.factor",
  "min.insync.replicas",
  `--tier (${TIER})`,
];

/** Whether this is the file of a machine, and all machines of `moldau secure` have these settings. */
export function isOnAllMachines(text: string, settings: readonly string[]): boolean {
  return (
    text.startsWith(MACHINE_HEADING) &&
    settings.every((name) => SETTINGS_OF_ALL_MACHINES.includes(name))
  );
}

/** The settings of a node in a cluster of several machines. It starts in its folder. */
export function machineSettings({ hosts, port }: Machines, index: number): string {
  const [quorumPort, nodesPort] = [port + 1, port + 2];
  const host = hosts[index];
  const voters = hosts.map((voter, other) => `${other + 1}@${voter}:${quorumPort}`);
  return `${MACHINE_HEADING}${host}. Change what you like: later runs keep your edits.
# Start the node in this folder: moldau start server.properties
process.roles=broker,controller
node.id=${index + 1}
controller.quorum.voters=${voters.join()}
listeners=CLIENTS://:${port},CONTROLLER://:${quorumPort},NODES://:${nodesPort}
advertised.listeners=CLIENTS://${host}:${port},CONTROLLER://${host}:${quorumPort},NODES://${host}:${nodesPort}
listener.security.protocol.map=CLIENTS:SASL_SSL,NODES:SSL,CONTROLLER:SSL
controller.listener.names=CONTROLLER
inter.broker.listener.name=NODES
log.dirs=data
${securityText("node.pem", "authority.pem")}`;
}
