import { clusterFacts } from "../../../client/admin/health/cluster-facts.ts";
import { nodesOf } from "../../../client/admin/placement/nodes.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { printItems, type Listing } from "../../output/listing.ts";
import { bytesText } from "../../../core/quantity-text.ts";
import { controllerText } from "../../resources/active-controller.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { clusterNodes } from "../../specs/cluster.ts";
import type { ClusterNodeRow } from "../../shapes/cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { voterStateOf } from "../../../client/admin/health/quorum-health.ts";

const VOTER_TEXTS = { "in-sync": "", behind: "behind", "lost-disk": "new disk, no vote" } as const;

/** `moldau cluster`: each node with its roles, and how far its replicas are behind. */
export function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof clusterNodes>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const facts = await clusterFacts(cluster, { withReplicas: true });
    const { nodes, quorum } = nodesOf(facts);
    const silent = new Set(nodes.filter(({ isSilent }) => isSilent).map(({ id }) => id));
    const voters = new Map(quorum?.voters.map((one) => [one.replicaId, voterStateOf(quorum, one)]));
    const items = nodes.map((node): ClusterNodeRow => ({
      id: node.id,
      roles: [...node.roles],
      host: node.host,
      port: node.port,
      rack: node.rack,
      active: quorum === null ? null : node.isActive,
      fenced: node.isFenced,
      leaders: node.leaders,
      replicas: node.replicas,
      outOfSync: node.outOfSync,
      behindBytes: node.behindBytes,
      metadataLag: node.metadataLag,
      voter: voters.get(node.id) ?? null,
    }));
    await printItems(terminal, options, listing(items, silent));
    if (facts.quorum !== "no controller") return ExitCode.ok;
    terminal.stderr.write(
      "No active controller answers. For a diagnosis run: moldau cluster health\n",
    );
    return ExitCode.failed;
  });
}

function listing(
  items: readonly ClusterNodeRow[],
  silent: ReadonlySet<number>,
): Listing<ClusterNodeRow> {
  const lag = ({ id, outOfSync, behindBytes }: ClusterNodeRow): string => {
    if (outOfSync === 0 && silent.has(id)) return "unknown";
    const by = behindBytes === null ? "" : ` by ${bytesText(behindBytes)}`;
    return outOfSync === 0 ? "in sync" : `${outOfSync} behind${by}`;
  };
  return {
    items,
    id: ({ id }) => String(id),
    empty: "",
    columns: [
      { title: "node", field: "id", of: ({ id }) => id, right: true },
      { title: "roles", of: ({ roles }) => roles.join(", ") },
      {
        title: "address",
        of: () => null,
        text: ({ host, port }) => (host === null ? null : `${host}:${port}`),
        peopleOnly: true,
      },
      { title: "host", of: ({ host }) => host, programsOnly: true },
      { title: "port", of: ({ port }) => port, programsOnly: true },
      { title: "rack", of: ({ rack }) => rack },
      {
        title: "controller",
        field: "active",
        of: ({ active }) => active,
        text: ({ active, voter }) =>
          active === false ? VOTER_TEXTS[voter ?? "in-sync"] : controllerText(active),
        color: ({ active }) => (active === false ? "yellow" : undefined),
      },
      {
        title: "state",
        field: "fenced",
        of: ({ fenced }) => fenced,
        text: ({ id, fenced }) =>
          fenced === true ? "fenced" : silent.has(id) ? "no answer" : "in service",
        color: ({ id, fenced }) => (fenced === true || silent.has(id) ? "yellow" : "green"),
      },
      { title: "leads", field: "leaders", of: ({ leaders }) => leaders, right: true },
      { title: "replicas", of: ({ replicas }) => replicas, right: true },
      {
        title: "lag",
        field: "outOfSync",
        of: ({ outOfSync }) => outOfSync,
        text: lag,
        color: ({ id, outOfSync }) => (outOfSync === 0 && !silent.has(id) ? "green" : "yellow"),
      },
      { title: "behindBytes", of: ({ behindBytes }) => behindBytes, programsOnly: true },
      { title: "metadataLag", of: ({ metadataLag }) => metadataLag, programsOnly: true },
      { title: "voter", of: ({ voter }) => voter, programsOnly: true },
    ],
  };
}
