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
import type { Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import { carryOut } from "../change-plan.ts";
import { carryOutWithUndo } from "../undo.ts";

const BRIEF_CONNECT = { timeoutMs: 5000, patienceMs: 200 };

/** Also works without access to the brokers, but then makes no recovery point. */
export async function deleteSchemas(
  terminal: Terminal,
  options: UndoOptions & ConnectionOptions,
  registry: RegistryClient,
  wanted: WantedDeletion,
): Promise<ExitCode> {
  let isConnected = false;
  const run = async (cluster: Cluster): Promise<ExitCode> => {
    isConnected = true;
    const plan = await planSchemaDeletion(cluster, registry, wanted);
    return carryOutWithUndo(terminal, options, cluster, plan);
  };
  try {
    return await withCluster(terminal, options, run, BRIEF_CONNECT);
  } catch (error) {
    if (isConnected || !(error instanceof MoldauError || error instanceof Problem)) throw error;
  }
  await printWarnings(terminal, [UNSAVED_REGISTRY.message]);
  return carryOut(terminal, options, await planSchemaDeletion(undefined, registry, wanted));
}
