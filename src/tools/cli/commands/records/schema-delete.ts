import {
  planSchemaDeletion,
  type WantedDeletion,
} from "../../../changes/schemas/schema-deletion.ts";
import { UNSAVED_REGISTRY } from "../../../changes/undo.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import type { RegistryClient } from "../../../../common/schemas/registry-client.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { UndoOptions, ConnectionOptions } from "../../command-line/common-options.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { Problem } from "../../terminal/problem.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { carryOut } from "../change-plan.ts";
import { carryOutWithUndo } from "../undo.ts";
import { replannable } from "../../../changes/confirmation.ts";
import { commandLine } from "../../../changes/declared/declaration.ts";
import { restoreSchema } from "../../../changes/declared/schemas.ts";
import { readByPeople } from "../../output/listing.ts";
import { escapeMessage } from "../../terminal/control-characters.ts";

const BRIEF_CONNECT = { timeoutMs: 5000, patienceMs: 200 };

/** A permanent deletion also works without access to the brokers, but then makes no recovery point. */
export async function deleteSchemas(
  terminal: Terminal,
  options: UndoOptions & ConnectionOptions,
  registry: RegistryClient,
  wanted: WantedDeletion,
): Promise<ExitCode> {
  const planOn = (cluster?: Cluster) =>
    replannable(() => planSchemaDeletion(cluster, registry, wanted));
  if (!wanted.isPermanent) {
    const plan = await planOn();
    const exitCode = await carryOut(terminal, options, plan);
    for (const [subject, versions] of readByPeople(terminal, options) ? plan.deleted : []) {
      const command = commandLine(restoreSchema, { subject, versions }, wanted.registryFlag);
      await write(terminal.stderr, `${escapeMessage(`To undo this, run: ${command}`)}\n`);
    }
    return exitCode;
  }
  let isConnected = false;
  const run = async (cluster: Cluster): Promise<ExitCode> => {
    isConnected = true;
    return carryOutWithUndo(terminal, options, cluster, await planOn(cluster));
  };
  try {
    return await withCluster(terminal, options, run, BRIEF_CONNECT);
  } catch (error) {
    if (isConnected || !(error instanceof MoldauError || error instanceof Problem)) throw error;
  }
  await printWarnings(terminal, [UNSAVED_REGISTRY.message]);
  return carryOut(terminal, options, await planOn());
}
