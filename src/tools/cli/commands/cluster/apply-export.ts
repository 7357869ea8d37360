import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { exportCluster } from "../../../apply/export-cluster.ts";
import { registryOf } from "../../connection/registry.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { readBytes } from "../../files/read-file.ts";
import { makeFolder, writeText } from "../../files/write-file.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { carryOut, applyEach } from "../change-plan.ts";
import type { Change } from "../../../changes/plan.ts";
import type { ConnectionOptions, ChangeOptions } from "../../command-line/common-options.ts";

interface Writing extends Change {
  readonly text: string;
}

/** `moldau apply --export`. */
export async function runExport(
  terminal: Terminal,
  file: string,
  options: ConnectionOptions & ChangeOptions,
): Promise<ExitCode> {
  const registry = await registryOf(terminal, options);
  const { files, omissions } = await withCluster(terminal, options, (cluster) =>
    exportCluster({ cluster, registry }, file),
  );
  const changes = Array.from(files, ([path, text]) => writingOf(join(dirname(file), path), text));
  // With JSON, stderr has only errors as JSON. The file has the omissions as comments.
  if (options.output !== "json" && options.output !== "ndjson") {
    for (const omission of omissions)
      await write(terminal.stderr, `not in the file: ${omission}\n`);
  }
  return carryOut(terminal, options, {
    changes,
    apply: applyEach(({ name, text }: Writing) => {
      makeFolder(dirname(name));
      writeText(name, text);
    }),
  });
}

function writingOf(path: string, text: string): Writing {
  const writing = { kind: "file", name: path, differences: [], text };
  if (!fs.existsSync(path)) return { ...writing, action: "create" };
  if (!fs.statSync(path).isFile()) throw usageProblem(`${path} is not a regular file`);
  return readBytes(path).equals(Buffer.from(text))
    ? { ...writing, action: "alter", settled: { result: "unchanged" } }
    : { ...writing, action: "alter", loss: `${path} already exists, and would be overwritten.` };
}
