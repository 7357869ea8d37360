/** The changes of groups, offsets, stream programs, dead letters and transactions. */
import type { Project } from "../../cli/apply/project.fixture.ts";
import { letter, markTopic } from "../../client/dead-letters.fixture.ts";
import { StreamsMember } from "../../client/streams-member.fixture.ts";
import { jobs } from "../../console/pairs/features.fixture.ts";
import { Shop } from "../../streams/programs/shop.fixture.ts";
import type { Kind, Kinds } from "./kind.fixture.ts";

const TOOL = "kafka-consumer-groups --group billing";
const STREAMS_TOOL = "kafka-streams-groups --group app";
const CHANGELOG = "app-counts-changelog";

/** `orders` has ten records in twelve offsets, because of two markers. The group has processed four. */
async function commit({ features }: Project, group = "billing"): Promise<void> {
  await features.kafka.admin.alterGroupOffsets(group, [
    { topic: "orders", partition: 0, offset: 5 },
  ]);
}

function ofBilling(name: string, frontEnds: Kind["frontEnds"], warns: RegExp): Kind {
  return { name, prepare: commit, frontEnds, warns, isRepeatable: true, hasUndo: true };
}

function resets(to: string): Kind["frontEnds"] {
  return [
    `group reset billing -t orders --to ${to} -y`,
    `group seek billing orders:0=${to} -y`,
    `${TOOL} --reset-offsets --topic orders --to-${to}`,
    ["POST /api/groups/billing/offsets", { to, topics: [{ topic: "orders" }] }],
  ];
}

async function runStreamsGroup(project: Project): Promise<void> {
  const { kafka } = project.features;
  await kafka.admin.deleteTopics([CHANGELOG]);
  await kafka.admin.createTopic({ name: CHANGELOG, partitions: 1 });
  await kafka.producer().send(CHANGELOG, { key: "a", value: "4" });
  await (await StreamsMember.join(kafka, "app", "orders", undefined, [CHANGELOG])).leave();
  await commit(project, "app");
}

/** Runs the program until it has processed three sales. */
async function runProgram({ features }: Project, sales: readonly string[]): Promise<void> {
  const shop = new Shop(features.cluster);
  await using running = await shop.start("shop");
  if (sales.length > 0) await shop.sell(sales);
  await shop.until("the sales are processed", () => (running.status().figures.records ?? 0) >= 3);
}

const FORGOTTEN =
  /^.*=latest, it will skip 6 records of orders .*\n.*=earliest, it will process 4 records of orders again.$/;

export const GROUPS: Kinds = {
  cluster: { tier: true },
  kinds: [
    {
      name: "give a new group offsets",
      async prepare({ features }) {
        for (const count of [4, 6]) await (await features.begin(jobs(count))).commit();
      },
      frontEnds: resets("latest"),
      warns:
        /^The group billing will start after 10 records of orders, where it has no offset yet.$/,
    },
    { name: "keep the offsets", frontEnds: resets("latest"), warns: /^$/ },
    ofBilling(
      "skip records",
      resets("latest"),
      /^The group billing will skip 6 records of orders.*$/,
    ),
    ofBilling(
      "rewind",
      resets("earliest"),
      /^The group billing will process 4 records of orders again.$/,
    ),
    ofBilling(
      "delete offsets",
      ["group delete-offsets billing orders -y", `${TOOL} --delete-offsets --topic orders`],
      FORGOTTEN,
    ),
    ofBilling(
      "delete a group",
      [
        "group delete billing -y",
        `${TOOL} --delete`,
        ["DELETE /api/groups/billing"],
        ["POST /api/bulk", { action: "delete-groups", names: ["billing"] }],
      ],
      FORGOTTEN,
    ),
    {
      name: "rewind a share group",
      prepare: async ({ features }) => (await features.accept(3)).close(),
      frontEnds: [
        "group reset mail --shift=-2 -y",
        ["POST /api/groups/mail/offsets", { to: { shift: -2 } }],
      ],
      warns: /^The group mail will process (up to )?2 records of orders again.$/,
    },
    {
      name: "delete the offsets of a share group",
      frontEnds: [
        "group delete mail -y",
        ["DELETE /api/groups/mail"],
        "group delete-offsets mail orders -y",
      ],
      warns: /share.auto.offset.reset=latest, it will skip 9 records.*\n.*process 1 record of/,
    },
    {
      name: "rewind a streams group and keep its state",
      prepare: runStreamsGroup,
      frontEnds: [
        "group reset app --to earliest -y",
        ["POST /api/groups/app/offsets", { to: "earliest" }],
        `${STREAMS_TOOL} --reset-offsets --all-input-topics --to-earliest`,
      ],
      warns: /process 4 records of orders again.\n.*whose state does not move.*$/,
    },
    {
      name: "reset a streams group with its state",
      prepare: runStreamsGroup,
      frontEnds: [
        "streams reset app --to earliest -y",
        `${STREAMS_TOOL} --reset-offsets --all-input-topics --to-earliest --delete-all-internal-topics`,
      ],
      warns:
        /process 4 records of orders again.\n.*lose its state in 1 record of app-counts-changelog.$/,
      hasUndo: true,
    },
    {
      name: "delete a streams group with its state",
      prepare: runStreamsGroup,
      frontEnds: ["streams delete app -y", `${STREAMS_TOOL} --delete --delete-all-internal-topics`],
      warns: /skip 6 records[^]*lose its state in 1 record/,
      hasUndo: true,
    },
    {
      name: "reset a stream program",
      prepare: (project) => runProgram(project, ["a", "b", "c"]),
      frontEnds: ["streams reset shop --to earliest -y"],
      warns:
        /process 3 records of sales again.\nThe program shop will lose its state in (up to )?\d+ records/,
    },
    {
      name: "delete a stream program",
      prepare: (project) => runProgram(project, []),
      frontEnds: ["streams delete shop -y"],
      warns:
        /process 3 records of sales again.\nThe program shop will lose its state in (up to )?\d+ records/,
    },
    {
      name: "delete only the group of a stream program",
      prepare: (project) => runProgram(project, []),
      frontEnds: [
        "group delete shop -y",
        "group delete-offsets shop sales -y",
        "kafka-consumer-groups --group shop --delete",
        ["DELETE /api/groups/shop"],
      ],
      warns: /^.*restores the offsets.*moldau streams delete shop$/,
    },
    {
      name: "run a dead letter again",
      async prepare({ features: { kafka } }) {
        await kafka.admin.createTopic({ name: "dead", partitions: 1 });
        await markTopic(kafka, { group: "billing", topic: "dead" });
        await kafka.producer().sendAll(
          "dead",
          [1, 2, 3].map((offset) => letter({ offset })),
        );
      },
      frontEnds: [
        [
          "POST /api/groups/billing/dead-letters/rerun",
          { record: { topic: "orders", partition: 0, offset: 1 } },
        ],
        "group rerun billing --record orders-0@1",
      ],
      warns: /^The group has no members/,
    },
    {
      name: "discard dead letters",
      frontEnds: [
        ["POST /api/groups/billing/dead-letters/discard", { all: true }],
        "group discard billing --all -y",
      ],
      warns: /^The group billing will never process the records of 2 dead letters.$/,
    },
    {
      name: "abort a running transaction in one partition",
      prepare: ({ features }) => features.begin(jobs(2), "first"),
      frontEnds: [
        "txn abort orders:0@12 -y",
        "kafka-transactions abort --topic orders --partition 0 --start-offset 12",
      ],
      warns: /hides up to 2 records of orders.*\n.*does not hang.*moldau txn abort first$/,
    },
    {
      name: "abort a transaction",
      prepare: ({ features }) => features.begin(jobs(3), "second"),
      frontEnds: [
        "txn abort second -y",
        "kafka-transactions forceTerminateTransaction --transactional-id second",
      ],
      warns: /^The abort hides up to 3 records of orders.*$/,
    },
  ],
};
