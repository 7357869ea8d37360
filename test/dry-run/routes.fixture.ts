/** Every route that is not a GET is in this table. A function prepares the rows after it. */
import { requestBackup } from "../../src/tools/admin/backup.ts";
import { BackupAction } from "../../src/common/protocol/backup-request.ts";
import { letter, markTopic } from "../client/dead-letters.fixture.ts";
import type { Features } from "../console/pairs/features.fixture.ts";

export type RouteStep = readonly [route: string, body?: object] | ((features: Features) => unknown);

/** Routes that only check their input. */
export const ROUTES_WITHOUT_CHANGE: readonly string[] = ["POST /api/connector-plugins/validate"];

const connector = { name: "sink", config: { "connector.class": "FileStreamSink" } };
const offsets = { to: "latest", topics: [{ topic: "orders" }] };
const acl = {
  resourceType: "topic",
  resourceName: "orders",
  patternType: "literal",
  principal: "User:joe",
  host: "*",
  operation: "read",
  permission: "allow",
};

function reassign(...replicas: number[]): RouteStep {
  return ({ kafka }) =>
    kafka.admin.alterPartitionReassignments([{ topic: "moved", partition: 0, replicas }]);
}

export const ROUTES: readonly RouteStep[] = [
  ["POST /api/topics", { name: "new" }],
  ["POST /api/topics/new/partitions", { count: 2 }],
  ["PATCH /api/topics/new/config", { changes: { "segment.ms": "999999" } }],
  ["PUT /api/topics/new/note", { description: "New", labels: [], noteOffset: -1 }],
  ["DELETE /api/topics/new"],
  ({ kafka }) => requestBackup(kafka.cluster, { action: BackupAction.MAKE_POINT }),
  ["POST /api/topics/orders/restore", { as: "orders-old" }],
  ["DELETE /api/topics/orders-old"],
  ["POST /api/topics/orders/messages", { key: null, value: "a", repeat: { count: 3 } }],
  ["POST /api/topics/orders/replay", { target: "copy", from: "earliest", to: "end" }],
  ["POST /api/topics/copy/delete-records", { partition: 0, before: 1 }],
  ["POST /api/bulk", { action: "empty-topics", names: ["copy"] }],
  ["POST /api/bulk", { action: "delete-topics", names: ["copy"] }],
  ({ kafka }) => kafka.admin.describeGroups(["a"]),
  ["POST /api/groups/a/offsets", offsets],
  ["POST /api/groups/b/offsets", offsets],
  ["PATCH /api/groups/a/config", { changes: { "share.auto.offset.reset": "earliest" } }],
  ["DELETE /api/groups/a"],
  ["POST /api/bulk", { action: "delete-groups", names: ["b"] }],
  async ({ kafka }) => {
    await kafka.admin.createTopic({ name: "dead" });
    await kafka.producer().sendAll("dead", [letter({ offset: 1 }), letter({ offset: 2 })]);
    await markTopic(kafka, { group: "billing", topic: "dead" });
  },
  [
    "POST /api/groups/billing/dead-letters/rerun",
    { record: { topic: "orders", partition: 0, offset: 1 } },
  ],
  ["POST /api/groups/billing/dead-letters/discard", { all: true }],
  ["PATCH /api/brokers/1/config", { changes: { "max.connections": "999" } }],
  ["POST /api/acls", { create: [acl], delete: [] }],
  ["POST /api/users", { user: "joe", set: ["SCRAM-SHA-256"], delete: [], password: "p" }],
  ["POST /api/quotas", { entity: { user: "joe" }, quotas: { producer_byte_rate: 9 } }],
  ["POST /api/schemas/numbers/versions", { type: "AVRO", schema: '"long"', references: [] }],
  ["PUT /api/schemas/numbers/compatibility", { level: "FULL" }],
  ["PUT /api/schemas/numbers/compatibility", { level: null }],
  ["PUT /api/schema-compatibility", { level: "NONE" }],
  ["POST /api/schemas/numbers/delete", { isPermanent: false }],
  ["POST /api/schemas/numbers/restore", {}],
  ["POST /api/schemas/numbers/delete", { isPermanent: true }],
  ["POST /api/connectors", connector],
  ["PUT /api/connectors/sink/config", connector],
  ["POST /api/connectors/sink/pause"],
  ["POST /api/connectors/sink/resume"],
  ["POST /api/connectors/sink/restart"],
  ["POST /api/connectors/sink/tasks/0/restart"],
  ["DELETE /api/connectors/sink"],
  ({ kafka }) => kafka.admin.createTopic({ name: "moved", assignments: [[1, 3]] }),
  ["POST /api/moves", { kind: "move", topics: ["moved"], brokers: [1, 2] }],
  reassign(2, 1),
  ["POST /api/elections"],
  // The move stays under way, because the new replica has no space for the record.
  ({ kafka }) => kafka.producer().send("moved", { value: Buffer.alloc(500_000) }),
  ({ cluster }) => cluster.broker.faults.diskFull({ broker: 3 }),
  reassign(1, 3),
  ["PUT /api/throttle", { bytesPerSecond: 99_999 }],
  ["PUT /api/throttle", { bytesPerSecond: null }],
  ["DELETE /api/moves"],
  ({ cluster }) => cluster.broker.faults.heal(),
  ({ cluster }) => cluster.broker.faults.stop({ broker: 3 }),
  ["DELETE /api/nodes/3"],
];
