/** The changes of topics, records and settings. */
import type { Project } from "../../cli/apply/project.fixture.ts";
import type { Kind, Kinds } from "./kind.fixture.ts";

const HOUR_MS = 3_600_000;

/** Creates `sales` again with ten records, of which six are two hours old. `billing` has processed four, and `audit` all. */
async function createSales(
  { features }: Project,
  config: Record<string, string> = {},
): Promise<void> {
  const { kafka, cluster } = features;
  await kafka.admin.deleteTopics(["sales"]);
  await kafka.admin.createTopic({ name: "sales", partitions: 1, config });
  const nowMs = cluster.clock.nowMs();
  await using producer = kafka.producer();
  await producer.sendAll(
    "sales",
    Array.from({ length: 10 }, (_, index) => ({
      key: "key",
      value: "x".repeat(1000),
      timestamp: index < 6 ? nowMs - 2 * HOUR_MS : nowMs,
    })),
  );
  for (const [group, offset] of Object.entries({ billing: 4, audit: 10 }))
    await kafka.admin.alterGroupOffsets(group, [{ topic: "sales", partition: 0, offset }]);
}

function loses(records: number, more = ""): RegExp {
  return new RegExp(
    `The topic sales loses up to ${records} records. The group billing has not processed ${records - 4} of them. The group audit has passed all of them.${more}$`,
  );
}

function deletion(name: string, offset: number, frontEnds: Kind["frontEnds"]): Kind {
  const stops = name === "delete a topic" ? "" : "\nThis stops the group billing, .* --shift 0";
  return {
    name,
    prepare(project) {
      project.write({
        "offsets.json": { version: 1, partitions: [{ topic: "sales", partition: 0, offset }] },
      });
      return createSales(project);
    },
    frontEnds,
    warns: loses(offset, stops),
    isRepeatable: true,
    hasUndo: true,
  };
}

function setting(
  name: string,
  value: string | null,
  warns: RegExp,
  before: Record<string, string> = {},
): Kind {
  const changes = { [name]: value };
  const assignment = `${name}=${value}`;
  return {
    name: `change a topic to ${assignment}`,
    prepare(project) {
      project.write({ "kafka.yaml": { topics: { sales: { config: changes } } } });
      return createSales(project, before);
    },
    frontEnds: [
      "apply @/kafka.yaml -y",
      ["PATCH /api/topics/sales/config", { changes }],
      ...(value === null
        ? [
            `kafka-configs --alter --topic sales --delete-config ${name}`,
            `topic alter sales --unset ${name} -y`,
            `config unset topic sales ${name} -y`,
          ]
        : [
            `kafka-configs --alter --topic sales --add-config ${assignment}`,
            `topic alter sales -c ${assignment} -y`,
            `config set topic sales ${assignment} -y`,
          ]),
    ],
    warns,
    hasUndo: true,
  };
}

const KINDS: readonly Kind[] = [
  {
    name: "create a topic",
    frontEnds: [
      "topic create _schemas",
      "kafka-topics --create --topic _schemas",
      ["POST /api/topics", { name: "_schemas" }],
    ],
    warns: /^$/,
  },
  {
    name: "delete the topic with all schemas",
    frontEnds: [
      "topic delete _schemas",
      "kafka-topics --delete --topic _schemas",
      ["DELETE /api/topics/_schemas"],
    ],
    warns: /^_schemas holds all schemas of the schema registry/,
  },
  deletion("delete a topic", 10, [
    "topic delete sales -y",
    "kafka-topics --delete --topic sales",
    ["DELETE /api/topics/sales"],
    ["POST /api/bulk", { action: "delete-topics", names: ["sales"] }],
  ]),
  deletion("empty a topic", 10, [
    "topic empty sales -y",
    ["POST /api/topics/sales/delete-records"],
    ["POST /api/bulk", { action: "empty-topics", names: ["sales"] }],
  ]),
  deletion("delete the first records", 7, [
    "record delete sales:0 --before 7 -y",
    "kafka-delete-records --offset-json-file @/offsets.json",
    ["POST /api/topics/sales/delete-records", { partition: 0, before: 7 }],
  ]),
  {
    name: "copy records into a topic",
    prepare: ({ features }) => features.write(["a"]),
    frontEnds: [
      ["POST /api/topics/orders/replay", { target: "sales", from: "earliest", to: "end" }],
      "record replay orders sales",
      "replay orders sales",
    ],
    warns: /^Every group that reads sales gets the copies: audit, billing\.$/,
  },
  {
    name: "add partitions",
    prepare: (project) => project.write({ "kafka.yaml": { topics: { sales: { partitions: 2 } } } }),
    frontEnds: [
      "apply @/kafka.yaml",
      "kafka-topics --alter --topic sales --partitions 2",
      ["POST /api/topics/sales/partitions", { count: 2 }],
      "topic alter sales -p 2",
    ],
    warns: /keys move/,
  },
  { ...setting("retention.ms", String(HOUR_MS), loses(6)), isRepeatable: true },
  setting("retention.bytes", "3500", /loses about 7 records.*billing has not processed 3 of/),
  setting("retention.ms", null, /No record of sales is beyond the new limits yet\.$/, {
    "retention.ms": "-1",
  }),
  setting(
    "cleanup.policy",
    "compact",
    /older values of each key among up to 10 records\. The group billing has not processed 6/,
    { "remote.storage.enable": "false" },
  ),
  setting(
    "cleanup.policy",
    "delete",
    /loses up to 6 records\. The group billing has not processed up to 2 /,
    {
      "cleanup.policy": "compact",
      "retention.ms": String(HOUR_MS),
    },
  ),
  {
    name: "resume the cleanup of a topic that was restored with a mistyped retention",
    async prepare(project) {
      await createSales(project, { "retention.ms": String(HOUR_MS) });
      await project.moldau.ok("topic delete sales -y");
      await project.moldau.ok("topic restore sales --groups -y");
    },
    frontEnds: [`topic alter sales -c retention.ms=${HOUR_MS} -y`, "topic resume-cleanup sales -y"],
    warns: new RegExp(`from unlimited to 1 hour.*\n${loses(6).source}`),
    hasUndo: true,
  },
  {
    name: "lower the retention of a broker",
    prepare: (project) => createSales(project),
    frontEnds: [
      `config set broker 1 log.retention.ms=${HOUR_MS} -y`,
      `kafka-configs --alter --broker 1 --add-config log.retention.ms=${HOUR_MS}`,
      ["PATCH /api/brokers/1/config", { changes: { "log.retention.ms": String(HOUR_MS) } }],
    ],
    warns: loses(6),
    hasUndo: true,
  },
  {
    name: "change a setting of a group",
    frontEnds: [
      "config set group mail share.auto.offset.reset=earliest",
      "kafka-configs --alter --group mail --add-config share.auto.offset.reset=earliest",
      ["PATCH /api/groups/mail/config", { changes: { "share.auto.offset.reset": "earliest" } }],
    ],
    warns: /^$/,
  },
];

export const TOPICS: Kinds = {
  cluster: { tier: true, settings: { "rlmm.config.remote.log.metadata.topic.num.partitions": 1 } },
  kinds: KINDS,
  withoutRow: {
    "They only write or read records.": [
      "produce",
      "record produce",
      "consume",
      "record consume",
      "POST /api/topics/:name/messages",
    ],
    "They change only local files.": [
      "format",
      "secure",
      "profile create",
      "profile use",
      "profile edit",
      "profile rename",
      "profile delete",
    ],
    "Only the console has notes and connectors.": [
      "PUT /api/topics/:name/note",
      "POST /api/connectors",
      "PUT /api/connectors/:name/config",
      "POST /api/connectors/:name/pause",
      "POST /api/connectors/:name/resume",
      "POST /api/connectors/:name/restart",
      "POST /api/connectors/:name/tasks/:task/restart",
      "DELETE /api/connectors/:name",
    ],
    "They have one front end, and need a damaged disk.": ["topic accept-loss", "cluster scrub"],
  },
};
