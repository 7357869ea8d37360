/** The restores of topics and groups. */
import type { Project } from "../../cli/apply/project.fixture.ts";
import type { Kinds } from "./kind.fixture.ts";

/** Creates `sales` with this many records, of which `billing` has processed two. */
async function createSales({ features: { kafka } }: Project, length: number): Promise<void> {
  await kafka.admin.createTopic({ name: "sales", partitions: 1 });
  await using producer = kafka.producer();
  await producer.sendAll(
    "sales",
    Array.from({ length }, () => ({ value: "sale" })),
  );
  await kafka.admin.alterGroupOffsets("billing", [{ topic: "sales", partition: 0, offset: 2 }]);
}

/** Gets the command that the mistake prints, because it has the name of a point. */
const groupRestore: string[] = ["group restore billing"];

export const RESTORES: Kinds = {
  cluster: { tier: true, settings: { "rlmm.config.remote.log.metadata.topic.num.partitions": 1 } },
  kinds: [
    {
      name: "replace a topic that was created again",
      async prepare(project) {
        await createSales(project, 2);
        await project.moldau.run("topic delete sales -y");
        await createSales(project, 7);
      },
      frontEnds: [
        ["POST /api/topics/sales/restore", { groups: true, replace: true }],
        "topic restore sales --groups --replace -y",
      ],
      warns:
        /^sales loses 7 newer records.*\n.*has not processed 5 .*\n.*has passed 2 .*\n.*used again.*\n(?!.*used again)/,
      hasUndo: true,
    },
    {
      name: "keep the newer records",
      frontEnds: ["topic keep-newer sales --all -y"],
      warns: /^Group "billing" has passed 2 of the 7 records before, and gets them again\.$/,
    },
    {
      name: "restore a group",
      async prepare({ moldau }) {
        const { stderr } = await moldau.run("group reset billing --to latest -y");
        groupRestore[0] = `${/group restore .*/.exec(stderr)?.[0]} -y`;
      },
      frontEnds: groupRestore,
      warns: /^The group billing will process 7 records of sales again\.$/,
      hasUndo: true,
    },
  ],
  withoutRow: {
    "only the command line changes the bucket, or restores a cluster": [
      "backup now",
      "backup hold",
      "backup release",
      "backup forget",
      "backup copy",
      "backup verify",
      "backup claim",
      "restore",
    ],
  },
};
