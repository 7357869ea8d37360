/** Checks that the node can take part in the quorum of controllers that its settings name. */
import { type BrokerConfig } from "./broker-config.ts";
import { type ConfigProblem } from "./config-error.ts";
import { problemList, type Report } from "./problem-list.ts";
import {
  EVERY_INTERFACE,
  LOCAL_HOSTS,
  nodeListeners,
  otherControllerAddresses,
  quorumVotersOf,
  type QuorumVoter,
} from "./listeners.ts";

const VOTERS = "controller.quorum.voters";
const SERVERS = "controller.quorum.bootstrap.servers";

/** Everything that is wrong with the quorum of a configuration whose listeners are valid. */
export function quorumProblems(
  config: BrokerConfig,
  originOf: (name: string) => string | undefined,
): ConfigProblem[] {
  const [problems, report] = problemList(config, originOf);
  const voters = quorumVotersOf(config);
  if (voters.length > 0) {
    checkMembership(config, voters, report);
    checkAddresses(voters, report);
  } else if (config.get(SERVERS).length === 0) {
    report(
      VOTERS,
      `neither it nor ${SERVERS} names a controller`,
      `Set it to ${config.nodeId}@localhost:9093 for one node, or name all controllers.`,
    );
  }
  return problems;
}

function checkMembership(
  config: BrokerConfig,
  voters: readonly QuorumVoter[],
  report: Report,
): void {
  const { nodeId } = config;
  const isVoter = voters.some(({ id }) => id === nodeId);
  const isController = config.get("process.roles").includes("controller");
  if (isController && !isVoter) {
    report(
      VOTERS,
      `this node is a controller, and its node.id ${nodeId} is not among them`,
      `Add ${nodeId}@host:port, or change node.id.`,
    );
  } else if (!isController && isVoter) {
    report(
      VOTERS,
      `this node is only a broker, and its node.id ${nodeId} is among them`,
      "Give the broker a node.id of its own, or add the role controller.",
    );
  }
}

/** Each voter needs an id and an address of its own, which the others can connect to. */
function checkAddresses(voters: readonly QuorumVoter[], report: Report): void {
  const ids = new Set<number>();
  const addresses = new Map<string, number>();
  for (const { id, host, port } of voters) {
    if (ids.has(id)) {
      report(VOTERS, `node ${id} appears twice`, "Name each controller once, with its own id.");
      return;
    }
    ids.add(id);
    if (voters.length === 1) return;
    if (port === 0 || EVERY_INTERFACE.has(host)) {
      report(
        VOTERS,
        `the other nodes cannot connect to ${host}:${port}`,
        `Write the host name and the port at which they reach node ${id}.`,
      );
      return;
    }
    const address = `${host.toLowerCase()}:${port}`;
    const other = addresses.get(address);
    if (other !== undefined) {
      report(
        VOTERS,
        `nodes ${other} and ${id} have the same address`,
        "Give each controller a host or a port of its own.",
      );
      return;
    }
    addresses.set(address, id);
  }
}

/** The address between brokers, if it leads to this machine only although there are controllers on others. */
export function unreachableListener(config: BrokerConfig): string | undefined {
  if (!config.get("process.roles").includes("broker")) return undefined;
  if (otherControllerAddresses(config).every(({ host }) => LOCAL_HOSTS.has(host))) return undefined;
  const { advertised, interBroker } = nodeListeners(config);
  const own = advertised.find(({ name, host }) => name === interBroker && LOCAL_HOSTS.has(host));
  return own === undefined ? undefined : `${own.host}:${own.port}`;
}
