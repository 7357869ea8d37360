/** Fills the table of docs/security/permissions.md from the lists that the refusals print. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { letterPermissions } from "../../src/libraries/client/admin/dead-letters/letter-permissions.ts";
import type { Permission } from "../../src/libraries/client/errors/permissions.ts";
import { memberPermissions } from "../../src/libraries/client/reading/member-permissions.ts";
import { viewPermissions } from "../../src/libraries/live/reading.ts";
import {
  capturePermissions,
  relayPermissions,
} from "../../src/libraries/postgres/notes/permissions.ts";
import { programPermissions } from "../../src/libraries/streams/manifest/program-permissions.ts";
import { root } from "../lib.ts";

const worker = { group: "GROUP", isShared: false, sources: ["SOURCE"], deadLetter: "GROUP-dead" };
const ofWorker = memberPermissions(worker);
const transactional = memberPermissions({ ...worker, isTransactional: true, targets: ["TARGET"] });

const COMPONENTS: Readonly<Record<string, readonly Permission[]>> = {
  "[worker](../develop/worker.md)": ofWorker,
  "transactional worker, in addition": transactional.filter(
    (one) => !ofWorker.some((other) => other.join() === one.join()),
  ),
  'queue (`order: "none"`), share consumer': memberPermissions({ ...worker, isShared: true }),
  "relay of the [outbox](../develop/outbox.md) `NAME`": relayPermissions({
    name: "NAME",
    topics: [{ name: "TARGET" }],
  }),
  "[capture](../develop/capture.md) `NAME`": capturePermissions("NAME.capture", ["TABLE"]),
  "[stream program](../develop/streams.md) `NAME`": programPermissions({
    name: "NAME",
    sources: ["SOURCE"],
    sinks: ["TARGET"],
    deadLetters: ["DEAD"],
  }),
  "[live view](../develop/live.md)": viewPermissions("SOURCE"),
  "`moldau group failures`": letterPermissions({ group: "GROUP", writes: false }, ["GROUP-dead"]),
  "`moldau group rerun` and `discard`": letterPermissions({ group: "GROUP", writes: true }, [
    "GROUP-dead",
  ]),
  "`moldau group rerun`, in addition": [["describe-configs", ["topic:SOURCE"]]],
};

export function permissionsDocument(): string {
  const rows = Object.entries(COMPONENTS).flatMap(([component, permissions]) =>
    permissions
      .filter(([, resources]) => resources.length > 0)
      .map(([operations, resources], at) => {
        const cells = [
          at === 0 ? component : "",
          `\`${operations}\``,
          `\`${resources.join("`, `")}\``,
        ];
        return `| ${cells.join(" | ")} |\n`;
      }),
  );
  const text = readFileSync(join(root, "docs/security/permissions.md"), "utf8");
  return text.replace(/(?<=\| component .*\n.*\n)(?:\|.*\n)*/, () => rows.join(""));
}
