/** The faults, and what the manual promises during each. Those of an instance strike `a`, which has the relay's lease. */
import { setTimeout as sleep } from "node:timers/promises";
import { resumeBounds, type ResumeBounds } from "../../liveness/bounds.fixture.ts";
import { until } from "../docker/container-host.fixture.ts";
import type { Deployment } from "./deployment.fixture.ts";
import { INSTANCES, NODES, type Network, type NodeName } from "./network.fixture.ts";
import type { Observer } from "./observer.fixture.ts";
import { PROMPT_MS, type Promises } from "./rules.fixture.ts";
import { PARTITIONS, PARTS } from "./shop.fixture.ts";

export interface Scene {
  readonly deployment: Deployment;
  readonly network: Network;
  readonly observer: Observer;
  /** The coordinator of all groups. It also leads partitions. */
  readonly coordinator: NodeName;
  /** A broker that leads partitions, and coordinates no group. */
  readonly leader: NodeName;
}

export interface Fault extends Promises {
  readonly name: string;
  /** The fault lasts at least this long, even if everything has resumed. */
  readonly minMs?: number;
  begin(scene: Scene): Promise<void>;
  /** Filters need no end, because the network heals after each fault. */
  end?(scene: Scene): Promise<void>;
}

const HALF_HOUR_MS = 1_800_000;
/** The longest delay between two attempts of a worker. */
const RETRY_DELAY_MS_MAX = 60_000;
const NO_PAUSE: ResumeBounds = { plainMs: PROMPT_MS, transactionalMs: PROMPT_MS };
const TAKEOVER = resumeBounds("The relay of an outbox hangs");
const WITHOUT_DATABASE = {
  bounds: TAKEOVER,
  waits: { parts: ["worker"], onlyOfVictim: true, thenMs: RETRY_DELAY_MS_MAX + PROMPT_MS },
  stopsOrders: true,
  // A relay that abandons a statement every 30 seconds has three connections by then.
  minMs: 65_000,
} as const;

const otherNodes = (node: NodeName): NodeName[] => NODES.filter((other) => other !== node);

/** 500 events of 1 kB, which do not fit into the buffer of a socket. */
const LARGE_BATCH = `
  WITH added AS (
    INSERT INTO orders SELECT 'bulk' || n % ${PARTITIONS.length}, n, n, n % ${PARTITIONS.length}, NULL FROM generate_series(1, 500) AS n RETURNING *
  )
  INSERT INTO moldau_outbox.events (topic, partition, key, value)
  SELECT 'orders', partition, convert_to(customer, 'utf8'),
    convert_to(json_build_object('customer', customer, 'number', number, 'amount', amount, 'note', repeat('x', 1000))::text, 'utf8')
  FROM added ORDER BY number`;

async function cutWithinBatch({ deployment, network }: Scene): Promise<void> {
  const mark = `ip saddr ${network.addressesOf("database")} ip length > 1400 add @marked { ip saddr }`;
  await network.filter("a", { input: [mark, "ip saddr @marked drop"] });
  await deployment.database.query(LARGE_BATCH);
  await until("a large packet has cut the link", async () =>
    (await network.output("a", ["nft", "list", "set", "ip", "fault", "marked"])).includes(
      "elements",
    ),
  );
}

/** The connections stay forgotten, and new ones work. */
async function forgetConnections({ network, observer }: Scene): Promise<void> {
  observer.setLoad(false);
  await sleep(15_000);
  const listed = await network.output("a", ["ss", "-Htn4", "state", "established"]);
  const ports = [...listed.matchAll(/:(\d+) +\S+:(\d+)/g)].map(
    ([, own, other]) => `${own} . ${other}`,
  );
  await network.filter("a", {
    input: [`tcp dport . tcp sport { ${ports.join(", ")} } drop`],
    output: [`tcp sport . tcp dport { ${ports.join(", ")} } drop`],
  });
  observer.setLoad(true);
}

/** The longest faults come first, so that none ends long after the others. */
export const FAULTS: readonly Fault[] = [
  {
    name: "a NAT forgets the connections of a quiet instance",
    bounds: resumeBounds("A NAT"),
    stopsOrders: true,
    begin: forgetConnections,
  },
  {
    name: "an instance loses the database",
    ...WITHOUT_DATABASE,
    begin: ({ network }) => network.cut("a", ["database"]),
  },
  {
    name: "the database's answers stop within a large batch",
    ...WITHOUT_DATABASE,
    begin: cutWithinBatch,
  },
  {
    name: "an instance freezes within its transactions and a batch",
    bounds: resumeBounds("An instance hangs"),
    stopsOrders: true,
    freezes: true,
    relayMs: TAKEOVER.transactionalMs,
    async begin({ deployment, observer }) {
      deployment.tell("a", { kind: "freeze" });
      await until("the instance is frozen", () => observer.timeline.reportsOf("frozen").length > 0);
    },
    end: ({ network }) => network.signal("a", "CONT"),
  },
  {
    name: "an instance loses its coordinator",
    bounds: resumeBounds("An instance cannot reach one broker"),
    expels: true,
    begin: ({ network, coordinator }) => network.cut("a", [coordinator]),
  },
  {
    name: "a broker loses the other nodes, but not its clients",
    bounds: resumeBounds("A broker loses the controllers"),
    async begin({ network, observer, leader }) {
      await observer.avoid(leader);
      await network.cut(leader, otherNodes(leader));
    },
  },
  {
    name: "the coordinator loses the other nodes, but not its clients",
    bounds: resumeBounds("A broker loses the controllers"),
    async begin({ network, observer, coordinator }) {
      await observer.avoid(coordinator);
      await network.cut(coordinator, otherNodes(coordinator));
    },
  },
  {
    name: "a broker vanishes",
    bounds: resumeBounds("A broker hangs"),
    async begin({ network, observer, coordinator }) {
      await observer.avoid(coordinator);
      await network.cut(coordinator, [...otherNodes(coordinator), ...INSTANCES]);
    },
  },
  {
    name: "the other nodes cannot connect to a leader",
    bounds: resumeBounds("A broker hangs"),
    // The leader keeps its role, because its own connections work.
    waits: { parts: PARTS, onlyOfVictim: false, thenMs: resumeBounds("A NAT").plainMs },
    minMs: 45_000,
    begin: ({ network, leader }) =>
      network.filter(leader, {
        input: [
          `ip saddr ${network.addressesOf(...otherNodes(leader))} tcp dport { 9092, 9093 } drop`,
        ],
      }),
  },
  {
    name: "the clock of a quiet instance is 30 minutes ahead",
    bounds: NO_PAUSE,
    dropsPayments: true,
    async begin({ deployment, observer }) {
      observer.setLoad(false);
      deployment.tell("a", { kind: "shift clock", aheadMs: HALF_HOUR_MS });
      await sleep(28_000);
      deployment.tell("a", { kind: "shift clock", aheadMs: 0 });
      observer.setLoad(true);
    },
  },
  {
    name: "the clock of a busy instance jumps 30 minutes ahead, and an hour back",
    bounds: NO_PAUSE,
    minMs: 20_000,
    async begin({ deployment }) {
      deployment.tell("a", { kind: "shift clock", aheadMs: HALF_HOUR_MS });
      await sleep(20_000);
      deployment.tell("a", { kind: "shift clock", aheadMs: -HALF_HOUR_MS });
    },
  },
  {
    name: "the brokers restart one by one",
    bounds: resumeBounds("A broker hangs"),
    async begin({ deployment }) {
      for (const node of NODES) {
        await deployment.stopNode(node);
        deployment.startNode(node);
        await deployment.untilWhole();
      }
    },
  },
  {
    name: "a broker returns at another address, and then leads",
    bounds: resumeBounds("A broker hangs"),
    async begin({ deployment, network, coordinator }) {
      await deployment.stopNode(coordinator);
      await network.move(coordinator);
      deployment.startNode(coordinator);
      await deployment.untilWhole();
    },
  },
];
