/** The data from which the console's process is set up. It is fixed when the node starts. */
import type { ConfigSnapshot } from "../../../../server/config/broker-config.ts";
import type { Sharing } from "../../../console/http/sharing.ts";
import type { IdentityProviderOptions } from "../../../console/sessions/identity-provider.ts";
import type { ClusterInsightOptions } from "../../../host/console/insight/cluster-insight.ts";
import type { Address } from "../../../host/hosted-node.ts";
import type { LogSettings } from "../../start/node-logger.ts";
import type { MaskRules } from "../console-masks.ts";

export type ServerName = "console" | "registry";

export interface OpenPort extends Address {
  readonly url: string;
}

/** The flags of the console, with the contents of the files that they name. */
export interface ConsolePlan extends OpenPort {
  readonly names: readonly string[];
  readonly sharing: Sharing;
  readonly bootstrap: string;
  readonly isReadOnly: boolean;
  readonly auditFile: string;
  readonly hidden: MaskRules | undefined;
  readonly lagLimits: string | undefined;
  readonly provider: IdentityProviderOptions | undefined;
  readonly connectUrl: string | undefined;
}

export interface ServersPlan {
  /** The version of the parent. An upgrade can replace the package's files while the parent runs. */
  readonly version: string;
  readonly console: ConsolePlan | undefined;
  readonly registry: (OpenPort & { readonly servesProxies: boolean }) | undefined;
  /** Decides about logins and HTTPS, so that a new process never asks for less than the one before it. */
  readonly configAtStart: ConfigSnapshot;
  /** The addresses of the brokers, by the name of the listener. */
  readonly addresses: ReadonlyMap<string, string>;
  readonly nodes: Pick<ClusterInsightOptions, "nodeId" | "nodeIds" | "startedMs">;
  readonly log: LogSettings;
}

/** The nodes whose figures the console shows, as the parent reaches them. */
export interface ConsoleNodes extends Pick<ClusterInsightOptions, "nodeId" | "nodeIds" | "ask"> {
  /** Sets the function that is called when a node has started again. */
  readonly watchRestarts?: (listener: (nodeId: number) => void) => void;
}
