import type { GroupType } from "../../client/admin/names/group-types.ts";
import { listGroups } from "../../client/admin/groups.ts";
import type { Options } from "../specs/command-spec.ts";
import type { kafkaGroups } from "../specs/kafka-tools.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { kafkaTable, withKafkaCluster } from "./options.ts";

const COLUMNS = [
  { title: "GROUP", width: 20 },
  { title: "TYPE", width: 20 },
  { title: "PROTOCOL", width: 20 },
] as const;

/** `moldau kafka-groups`: lists groups of all types. */
export function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaGroups>,
): Promise<ExitCode> {
  if (!options.list) throw usageProblem("the action is missing: --list");
  const types = typesOf(options);
  return withKafkaCluster(terminal, options, async (cluster) => {
    const protocol = options.protocol;
    const groups = await listGroups(cluster, {
      ...(types === undefined ? {} : { types }),
      ...(protocol === undefined ? {} : { protocolTypes: [protocol] }),
    });
    const rows = groups
      .filter(({ protocolType }) => !options.consumer || protocolType === "consumer")
      .map(({ group, type, protocolType }) => [group, type, protocolType]);
    await write(terminal.stdout, kafkaTable(COLUMNS, rows));
    return ExitCode.ok;
  });
}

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
