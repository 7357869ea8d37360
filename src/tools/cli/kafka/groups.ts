import { listGroups } from "../../../libraries/client/calls/groups.ts";
import type { GroupType } from "../../../libraries/client/calls/names/group-types.ts";
import type { Options } from "../command-line/command.ts";
import { flag, text } from "../command-line/option.ts";
import { warnWith } from "../command-line/flag-rules.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { kafkaCommand, kafkaOptions, kafkaTable } from "./options.ts";

/** Lists groups of all types. */
export const kafkaGroups = kafkaCommand({
  name: "kafka-groups",
  options: {
    ...kafkaOptions,
    list: flag({ about: "list groups of every type" }),
    "group-type": text({
      takes: "type",
      about: "only groups of this type",
      completes: ["classic", "consumer", "share", "streams"],
    }),
    protocol: text({ takes: "name", about: "only groups with this protocol" }),
    consumer: flag({ about: "only groups of consumers" }),
    share: flag({ about: "only share groups" }),
    streams: flag({ about: "only streams groups" }),
  },
  rules: [
    warnWith("--group-type", "--share --streams --consumer"),
    warnWith("--streams", "--share"),
  ],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    if (!options.list) throw usageProblem("the action is missing: --list");
    const types = typesOf(options);
    const cluster = await connect();
    const protocol = options.protocol;
    const groups = await listGroups(cluster, {
      ...(types === undefined ? {} : { types }),
      ...(protocol === undefined ? {} : { protocolTypes: [protocol] }),
    });
    const shown = groups.filter((one) => !options.consumer || one.protocolType === "consumer");
    const table = kafkaTable(shown, [
      { title: "GROUP", of: ({ group }) => group, width: 20 },
      { title: "TYPE", of: ({ type }) => type, width: 20 },
      { title: "PROTOCOL", of: ({ protocolType }) => protocolType, width: 20 },
    ]);
    await write(terminal.stdout, table);
    return ExitCode.ok;
  },
});

const TYPES: readonly GroupType[] = ["Classic", "Consumer", "Share", "Streams"];

function typesOf(options: Options<typeof kafkaGroups>): readonly GroupType[] | undefined {
  if (options.share) return ["Share"];
  if (options.streams) return ["Streams"];
  if (options.consumer) return ["Classic", "Consumer"];
  const asked = options["group-type"];
  if (asked === undefined) return undefined;
  const type = TYPES.find((one) => one.toLowerCase() === asked.toLowerCase());
  if (type === undefined) throw usageProblem(`--group-type must be one of ${TYPES.join(", ")}`);
  return [type];
}
