import { FeatureUpgradeType } from "../../../common/protocol/constants.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../../common/protocol/messages/api-versions.ts";
import {
  updateFeaturesRequest,
  updateFeaturesResponse,
} from "../../../common/protocol/messages/update-features.ts";
import { moldauVersion } from "../../../common/core/version.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { clientError } from "../errors/errors.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { oneOf, text, whole } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import type { Outcome } from "./outcome.ts";
import { askAny, brokerTimeoutMs, byController, errorCheck } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import type { ValidateOption } from "./topics.ts";
import { orNull } from "./names/enumeration.ts";

// Version 5 names the expected broker, which does not matter here.
const apiVersionsCall = apiCall(apiVersionsRequest, apiVersionsResponse, 4);
const updateFeaturesCall = apiCall(updateFeaturesRequest, updateFeaturesResponse);
/** Since this version there are types of downgrades, and updates that are only validated (KIP-778). */
const UPGRADE_TYPES_VERSION = 1;
/** Up to this version the response has a result for each feature. */
const RESULTS_LAST_VERSION = 1;

/** A feature of the cluster, such as `metadata.version` (KIP-584). */
export interface FeatureDescription {
  readonly name: string;
  /** The current level; null if the feature is off. */
  readonly level: number | null;
  /** The lowest level that the broker supports; null for an unknown feature. */
  readonly minSupported: number | null;
  /** The highest level that the broker supports; null for an unknown feature. */
  readonly maxSupported: number | null;
}

/** The features of a cluster, sorted by name. */
export interface Features {
  readonly features: readonly FeatureDescription[];
  /** The epoch of the features, which increases with every change; null before the first change. */
  readonly epoch: number | null;
}

export const featureUpdate = declareOptions({
  feature: text().required(),
  /** The new level. 0 turns the feature off. */
  level: whole().required(),
  /**
   * The kind of change. `upgrade` is the default; `safeDowngrade` refuses to lose metadata, `unsafeDowngrade` does
   * not (KIP-778).
   */
  change: oneOf("upgrade", "safeDowngrade", "unsafeDowngrade"),
});

/** A feature and its new level. */
export interface FeatureUpdate extends TypeOf<typeof featureUpdate>, Named {}

/** Describes the features of the cluster, as one of its brokers reports them. */
export async function describeFeatures(
  cluster: Cluster,
  options: CallOptions = {},
): Promise<Features> {
  const deadline = cluster.deadline(options);
  const body = { clientSoftwareName: "moldau", clientSoftwareVersion: moldauVersion };
  const check = errorCheck({ api: "ApiVersions" });
  const response = await askAny(cluster, apiVersionsCall, body, deadline, check);
  const finalized = new Map(
    response.finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel]),
  );
  const supported = new Map(response.supportedFeatures.map((feature) => [feature.name, feature]));
  const names = [...new Set([...finalized.keys(), ...supported.keys()])].sort();
  return {
    features: names.map((name) => ({
      name,
      level: finalized.get(name) ?? null,
      minSupported: supported.get(name)?.minVersion ?? null,
      maxSupported: supported.get(name)?.maxVersion ?? null,
    })),
    epoch: orNull(response.finalizedFeaturesEpoch),
  };
}

const upgradeTypes = {
  upgrade: FeatureUpgradeType.UPGRADE,
  safeDowngrade: FeatureUpgradeType.SAFE_DOWNGRADE,
  unsafeDowngrade: FeatureUpgradeType.UNSAFE_DOWNGRADE,
} as const;

export async function updateFeatures(
  cluster: Cluster,
  updates: readonly FeatureUpdate[],
  options: ValidateOption = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const validateOnly = options.validateOnly === true;
  const settled = await byController<FeatureUpdate, undefined>({
    cluster,
    items: updates,
    deadline,
    contextOf: () => ({ api: "UpdateFeatures" }),
    async ask(connection, items, settle) {
      const version = connection.versionOf(updateFeaturesCall) ?? UPGRADE_TYPES_VERSION;
      if (validateOnly && version < UPGRADE_TYPES_VERSION) {
        const message = `${connection.where} cannot check an update without making it`;
        throw clientError("UNSUPPORTED_API", message, { context: { api: "UpdateFeatures" } });
      }
      const body = {
        timeoutMs: brokerTimeoutMs(cluster, deadline),
        featureUpdates: items.map(({ feature, level, change = "upgrade" }) => ({
          feature,
          maxVersionLevel: level,
          ...(version < UPGRADE_TYPES_VERSION
            ? { allowDowngrade: change !== "upgrade" }
            : { upgradeType: upgradeTypes[change] }),
        })),
        validateOnly,
      };
      const response = await connection.request(updateFeaturesCall, body, cluster.bounds(deadline));
      const own = new Map(response.results.map((result) => [result.feature, result]));
      for (const item of items) {
        const result = version <= RESULTS_LAST_VERSION ? own.get(item.feature) : undefined;
        const answer = response.errorCode === 0 && result !== undefined ? result : response;
        settle.answered(item, answer, () => undefined);
      }
    },
  });
  return updates.map((update) => ({ name: update.feature, ...resultOf(settled, update) }));
}
