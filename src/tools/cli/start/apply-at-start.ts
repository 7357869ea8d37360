import { isWholeCluster } from "../../../server/config/listeners.ts";
import { createMissing, isInUse } from "../../host/apply/create-missing.ts";
import { fitDeclaration } from "../../host/apply/fit-declaration.ts";
import { openNodeTarget } from "../../host/apply/node-target.ts";
import type { HostedNode } from "../../host/hosted-node.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import type { HostPlatform } from "../../../common/platform/host-platform.ts";
import type { StartDeclaration } from "./start-declaration.ts";

export interface ApplyAtStart {
  readonly platform: HostPlatform;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** Gets the reason why the node is not ready yet. */
  readonly onWait: (reason: string) => void;
}

/** Creates what is declared and missing. Throws if the cluster refuses that, or if the node fails meanwhile. */
export async function applyAtStart(
  hosted: HostedNode,
  declared: StartDeclaration,
  { platform, logger: nodeLogger, signal, onWait }: ApplyAtStart,
): Promise<void> {
  const { node, config } = hosted;
  const logger = nodeLogger.child({ module: "apply" });
  if (!config.get("process.roles").includes("broker")) {
    logger.warn("a node that is only a controller creates no declared topics, schemas or ACLs", {
      remedy: "Give the declarations to the brokers.",
    });
    return;
  }
  if (declared.mistake !== undefined) {
    if (!isInUse(node)) throw declared.mistake;
    const { message, remedy } = declared.mistake;
    logger.warn(`${message}; the node starts anyway, and creates none of these topics`, { remedy });
    return;
  }
  const brokers = declared.brokers ?? (isWholeCluster(config) ? 1 : undefined);
  const cluster = {
    brokers: brokers ?? 1,
    hasAuthorizer: node.authorizer !== undefined,
    hasTiering: config.get("remote.log.storage.system.enable"),
  };
  const declaration = declared.isDevelopment
    ? fitDeclaration(declared.declaration, cluster, logger)
    : declared.declaration;
  const needsRegistry = declaration.subjects.length > 0;
  await createMissing({
    node,
    clock: platform.clock,
    declaration,
    brokers,
    logger,
    signal: AbortSignal.any([signal, hosted.failed]),
    onWait,
    open: () => openNodeTarget({ platform, node, logger, needsRegistry }),
  });
  hosted.failed.throwIfAborted();
}
