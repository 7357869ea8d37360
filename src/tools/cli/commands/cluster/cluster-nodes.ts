import { clusterFacts } from "../../../admin/health/cluster-facts.ts";
import { voterStateOf } from "../../../admin/health/quorum-health.ts";
import { nodesOf } from "../../../admin/nodes.ts";
import { bytesText } from "../../../../common/core/quantity-text.ts";
import { printItems, addressColumns, type Listing } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import { controllerText } from "../../resources/active-controller.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { queryCommand } from "../query-command.ts";

const VOTER_TEXTS = { "in-sync": "", behind: "behind", "lost-disk": "new disk, no vote" } as const;

const clusterNodeShape = shape("ClusterNode", "one node of the cluster", {
  id: field.integer("node id"),
  roles: field.list(field.choice(["broker", "controller"], ""), "process.roles"),
  host: nullable(field.text("null if it is not known")),
  port: nullable(field.integer("null if it is not known")),
  rack: nullable(field.text("broker.rack")),
  active: nullable(field.boolean("whether it is the active controller; null if unknown")),
  fenced: nullable(field.boolean("registered, but not in service; null for a controller")),
  leaders: field.integer("partitions that it leads"),
  replicas: field.integer("partitions that it has a replica of"),
  outOfSync: field.integer("those replicas that are behind their leaders"),
  behindBytes: nullable(field.integer("how much smaller they are than their leaders")),
  metadataLag: nullable(field.integer("records behind in the metadata log")),
  voter: nullable(
    field.choice(
      ["in-sync", "behind", "lost-disk"],
      "its state in the quorum; null if it is not a voter",
    ),
  ),
});

type ClusterNodeRow = ItemOf<typeof clusterNodeShape>;

export const clusterNodes = queryCommand({
  name: "cluster",
  about: "Show the nodes, with roles, racks and the lag of their replicas",
  options: {},
  examples: [["moldau cluster", "all brokers and controllers"]],
  shape: clusterNodeShape,
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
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
  },
});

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
    columns: [
      { field: "id", title: "node", right: true },
      { title: "roles", of: ({ roles }) => roles.join(", ") },
      ...addressColumns,
      { field: "rack" },
      {
        field: "active",
        title: "controller",
        text: ({ active, voter }) =>
          active === false ? VOTER_TEXTS[voter ?? "in-sync"] : controllerText(active),
        color: ({ active }) => (active === false ? "yellow" : undefined),
      },
      {
        field: "fenced",
        title: "state",
        text: ({ id, fenced }) =>
          fenced === true ? "fenced" : silent.has(id) ? "no answer" : "in service",
        color: ({ id, fenced }) => (fenced === true || silent.has(id) ? "yellow" : "green"),
      },
      { field: "leaders", title: "leads", right: true },
      { field: "replicas", right: true },
      {
        field: "outOfSync",
        title: "lag",
        text: lag,
        color: ({ id, outOfSync }) => (outOfSync === 0 && !silent.has(id) ? "green" : "yellow"),
      },
      { field: "behindBytes", programsOnly: true },
      { field: "metadataLag", programsOnly: true },
      { field: "voter", programsOnly: true },
    ],
  };
}
