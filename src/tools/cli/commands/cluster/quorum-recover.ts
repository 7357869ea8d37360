import { difference, type Change } from "../../../changes/plan.ts";
import { listNames, countText } from "../../../../common/core/quantity-text.ts";
import { DryRunDisk } from "../../../../common/platform/dry-run-disk.ts";
import { withQuorumRecovery, type RecoveryPlan } from "../../../../server/node/quorum-recovery.ts";
import type { PartitionFates } from "../../../../server/node/recovered-metadata.ts";
import { command } from "../../command-line/command.ts";
import { changeOptions, outputOptions } from "../../command-line/common-options.ts";
import { text, texts } from "../../command-line/option.ts";
import { loggerFor } from "../../connection/with-cluster.ts";
import { readByPeople } from "../../output/listing.ts";
import { readNodeConfiguration } from "../../start/node-configuration.ts";
import { startProblem } from "../../start/start-problem.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { write } from "../../terminal/terminal.ts";
import { carryOut, changeShape } from "../change-plan.ts";

/** Partitions that are named for people; the others are counted. */
const NAMED_MAX = 10;

export const quorumRecover = command({
  name: "quorum recover",
  about: "Make a stopped controller the only voter, when the majority of the voters is gone",
  args: [{ name: "[file]", about: "its server.properties", completes: "files" }],
  options: {
    data: text({
      short: "d",
      takes: "folder",
      about: "data folder (default: ./moldau-data)",
      completes: "files",
    }),
    set: texts({ short: "s", takes: "name=value", about: "a setting, by its name in Kafka" }),
    ...changeOptions,
    ...outputOptions,
  },
  examples: [
    ["moldau quorum recover server.properties --dry-run", "what is kept, and what may be lost"],
    ["moldau quorum recover server.properties", "then start the node"],
  ],
  changes: true,
  shape: changeShape,
  async run({ terminal, args: [file], options }): Promise<ExitCode> {
    const { config } = readNodeConfiguration(terminal, file, options).loaded;
    const { platform } = terminal;
    // Opening the metadata log repairs it, which a dry run must not do on the real disk.
    const disk = options["dry-run"] ? new DryRunDisk(platform.disk) : platform.disk;
    const recovery = { platform: { ...platform, disk }, config, logger: loggerFor(terminal, {}) };
    const exitCode = await withQuorumRecovery(recovery, (plan, recover) =>
      carryOut(terminal, options, {
        changes: [changeOf(plan, config.nodeId)],
        question: `Make node ${config.nodeId} the only voter, and give up what only the others have?`,
        view: (wide) => inWords(plan, config.nodeId, wide),
        apply: () => recover().then(() => [{}]),
      }),
    ).catch((thrown: unknown) => {
      throw startProblem(thrown, config, platform);
    });
    if (exitCode === ExitCode.ok && !options["dry-run"] && readByPeople(terminal, options)) {
      await write(terminal.stderr, NEXT_STEPS);
    }
    return exitCode;
  },
});

const NEXT_STEPS = `Start this node, then the brokers that are not controllers.
Start new controllers with controller.quorum.bootstrap.servers, and make them voters with: moldau quorum add
`;

function changeOf(plan: RecoveryPlan, nodeId: number): Change {
  const { inSync, behind, withoutReplica } = plan.partitions;
  return {
    kind: "quorum",
    name: plan.clusterId,
    action: "reset",
    differences: [
      difference("voters", plan.voters.join(), nodeId),
      difference("metadataUpTo", null, new Date(plan.metadataTimestampMs).toISOString()),
      difference("topics", null, plan.topics),
      difference("partitionsInSync", null, inSync.length),
      ...Object.entries({
        partitionsBehind: behind,
        partitionsWithoutReplica: withoutReplica,
        runningControllers: plan.running,
      }).flatMap(([field, names]) =>
        names.length > 0 ? difference(field, null, names.join()) : [],
      ),
    ],
  };
}

function inWords(plan: RecoveryPlan, nodeId: number, wide: boolean): string {
  const time = new Date(plan.metadataTimestampMs).toISOString();
  const { lostVoters, running } = plan;
  const gone =
    lostVoters.length === 0 ? "" : ` These nodes count as gone: ${lostVoters.join(", ")}.`;
  const lines = [
    `Node ${nodeId} becomes the only voter of cluster ${plan.clusterId}.${gone}`,
    "",
    "Kept:",
    `  the metadata up to ${time}, with ${countText(plan.topics, "topic")}`,
    `  ${countText(plan.partitions.inSync.length, "partition")} with a replica that was in sync then`,
    "May be lost:",
    "  later changes of topics, settings, users and ACLs",
    ...(plan.hadCaughtUp
      ? []
      : ["  earlier changes too: this node had not fetched all metadata yet"]),
    "  records that the remaining replicas have not fetched, or had not written to disk in a power loss",
    ...lossLines(plan.partitions, wide),
    ...(running.length === 0 ? [] : ["", `First stop the controllers at ${running.join(", ")}.`]),
  ];
  return lines.map((line) => `${line}\n`).join("");
}

function lossLines({ behind, withoutReplica }: PartitionFates, wide: boolean): string[] {
  const line = (what: string, names: readonly string[], why: string): string[] => {
    if (names.length === 0) return [];
    const named = listNames(names, wide ? Infinity : NAMED_MAX, " ");
    return [`  ${what} of ${countText(names.length, "partition")} ${why}: ${named}`];
  };
  return [
    ...line("the last records", behind, "whose remaining replicas were behind"),
    ...line("all records", withoutReplica, "without a remaining replica"),
  ];
}
