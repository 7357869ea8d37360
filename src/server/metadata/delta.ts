import { unreachable } from "../../common/core/assert.ts";
import type { PersistentMap } from "../../common/core/persistent-map.ts";
import type { Uuid } from "../../common/core/uuid.ts";
import {
  MetadataReplayError,
  type ClusterRecord,
  type ClusterRecordValue,
} from "./cluster-record.ts";
import { METADATA_VERSION, METADATA_VERSION_LATEST, METADATA_VERSION_MIN } from "./features.ts";
import {
  aclKey,
  configKey,
  ConfigResourceType,
  MetadataImage,
  quotaKey,
  scramKey,
  type AclImage,
  type BrokerImage,
  type ClientQuotaImage,
  type ConfigResourceImage,
  type ControllerImage,
  type DelegationTokenImage,
  type FeatureRange,
  type FeaturesImage,
  type Provenance,
  type ScramImage,
  type TopicImage,
} from "./image.ts";
import { TopicsDelta, type TopicDelta } from "./topics-delta.ts";

const SETTING_KINDS: ReadonlySet<ClusterRecord["kind"]> = new Set([
  "TopicRecord",
  "RemoveTopicRecord",
  "ConfigRecord",
  "ClientQuotaRecord",
  "AccessControlEntryRecord",
  "RemoveAccessControlEntryRecord",
  "UserScramCredentialRecord",
  "RemoveUserScramCredentialRecord",
  "DelegationTokenRecord",
  "RemoveDelegationTokenRecord",
]);

/** Whether a record changes settings, quotas, ACLs or logins, or the topics to which settings belong. */
export function isSettingRecord({ kind }: ClusterRecord): boolean {
  return SETTING_KINDS.has(kind);
}

/**
 * The changes that records make to an image. Listeners read which resources changed; `apply` makes the new
 * image, and its cost depends on the changes alone. A record that does not fit the image is fatal
 * ({@link MetadataReplayError}).
 */
export class MetadataDelta {
  readonly base: MetadataImage;
  readonly #topics: TopicsDelta;
  #configs: PersistentMap<ConfigResourceImage>;
  #clientQuotas: PersistentMap<ClientQuotaImage>;
  #acls: PersistentMap<AclImage>;
  #aclIds: PersistentMap<Uuid>;
  #scram: PersistentMap<ScramImage>;
  #tokens: PersistentMap<DelegationTokenImage>;
  readonly #changedConfigs = new Map<string, ConfigResourceImage>();
  /** The settings that no image has yet, which further records change without a copy. */
  readonly #configDrafts = new Map<string, Map<string, string>>();
  readonly #changedFeatures = new Set<string>();
  readonly #changedAcls = new Set<Uuid>();
  #brokers: Map<number, BrokerImage> | undefined;
  #controllers: Map<number, ControllerImage> | undefined;
  #levels: Map<string, number> | undefined;
  #metadataVersion: number | undefined;
  #nextProducerId: number;
  #isEmpty = true;
  #recordCount = 0;
  readonly #settingRecords: ClusterRecord[] = [];

  constructor(base: MetadataImage) {
    this.base = base;
    this.#topics = new TopicsDelta(base);
    this.#configs = base.configs;
    this.#clientQuotas = base.clientQuotas;
    this.#acls = base.acls;
    this.#aclIds = base.aclIds;
    this.#scram = base.scram;
    this.#tokens = base.delegationTokens;
    this.#metadataVersion = base.features.metadataVersion;
    this.#nextProducerId = base.nextProducerId;
  }

  /** Whether no record was applied, except NoOpRecords. */
  get isEmpty(): boolean {
    return this.#isEmpty;
  }

  get recordCount(): number {
    return this.#recordCount;
  }

  /** See {@link isSettingRecord}. The replay of a whole log, which begins with an empty image, keeps none. */
  get settingRecords(): readonly ClusterRecord[] {
    return this.#settingRecords;
  }

  /** Topics that are new or have new or changed partitions, by id. */
  get changedTopics(): ReadonlyMap<Uuid, TopicDelta> {
    return this.#topics.changed;
  }

  /** The deleted topics by id, as they were before. */
  get deletedTopics(): ReadonlyMap<Uuid, TopicImage> {
    return this.#topics.deleted;
  }

  /** Resources whose configs changed, by `configKey`, as they are now. */
  get changedConfigs(): ReadonlyMap<string, ConfigResourceImage> {
    return this.#changedConfigs;
  }

  get changedAcls(): ReadonlySet<Uuid> {
    return this.#changedAcls;
  }

  applyRecord(record: ClusterRecord): void {
    this.#recordCount++;
    if (!this.base.isEmpty && isSettingRecord(record)) this.#settingRecords.push(record);
    if (record.kind !== "NoOpRecord") this.#isEmpty = false;
    switch (record.kind) {
      case "TopicRecord":
        return this.#topics.applyTopic(record.value);
      case "PartitionRecord":
        return this.#topics.applyPartition(record.value);
      case "PartitionChangeRecord":
        return this.#topics.applyPartitionChange(record.value);
      case "RemoveTopicRecord":
        return this.#removeConfigs(
          ConfigResourceType.TOPIC,
          this.#topics.applyRemoveTopic(record.value),
        );
      case "ClearElrRecord":
        return this.#topics.applyClearElr(record.value);
      case "ConfigRecord":
        return this.#applyConfig(record.value);
      case "FeatureLevelRecord":
        return this.#applyFeatureLevel(record.value);
      case "ProducerIdsRecord":
        this.#nextProducerId = record.value.nextProducerId;
        return;
      case "ClientQuotaRecord":
        return this.#applyClientQuota(record.value);
      case "NoOpRecord":
      case "ZkMigrationStateRecord":
      case "BeginTransactionRecord":
      case "EndTransactionRecord":
      case "AbortTransactionRecord":
        // MetadataState handles transactions. ZooKeeper's migration has no effect any more.
        return;
      default:
        return this.#applyNodeOrSecurityRecord(record);
    }
  }

  #applyNodeOrSecurityRecord(
    record: Extract<
      ClusterRecord,
      {
        kind:
          | "RegisterBrokerRecord"
          | "UnregisterBrokerRecord"
          | "BrokerRegistrationChangeRecord"
          | "FenceBrokerRecord"
          | "UnfenceBrokerRecord"
          | "RegisterControllerRecord"
          | "UnregisterControllerRecord"
          | "AccessControlEntryRecord"
          | "RemoveAccessControlEntryRecord"
          | "UserScramCredentialRecord"
          | "RemoveUserScramCredentialRecord"
          | "DelegationTokenRecord"
          | "RemoveDelegationTokenRecord";
      }
    >,
  ): void {
    switch (record.kind) {
      case "RegisterBrokerRecord":
        return this.#setBroker(brokerOfRecord(record.value));
      case "UnregisterBrokerRecord":
        return this.#unregisterBroker(record.value);
      case "BrokerRegistrationChangeRecord":
        return this.#applyBrokerChange(record.value);
      case "FenceBrokerRecord":
        return this.#fence(record.value.id, record.value.epoch, true);
      case "UnfenceBrokerRecord":
        return this.#fence(record.value.id, record.value.epoch, false);
      case "RegisterControllerRecord":
        return this.#setController(controllerOfRecord(record.value));
      case "UnregisterControllerRecord":
        this.#controllerDraft().delete(record.value.controllerId);
        return;
      case "AccessControlEntryRecord":
        return this.#setAcl({ ...record.value });
      case "RemoveAccessControlEntryRecord":
        return this.#removeAcl(record.value.id);
      case "UserScramCredentialRecord":
        return this.#applyScram(record.value);
      case "RemoveUserScramCredentialRecord":
        return this.#removeScram(record.value.mechanism, record.value.name);
      case "DelegationTokenRecord":
        return this.#applyToken(record.value);
      case "RemoveDelegationTokenRecord":
        this.#tokens = this.#tokens.delete(record.value.tokenId);
        return;
      default:
        return unreachable(record, "a metadata record must be of a known kind");
    }
  }

  /** The image with all records so far. More records may be applied afterwards. */
  apply(provenance: Provenance): MetadataImage {
    this.#configDrafts.clear();
    const base = this.base;
    const features: FeaturesImage =
      this.#changedFeatures.size === 0
        ? base.features
        : {
            metadataVersion: this.#metadataVersion,
            levels: new Map(this.#levels ?? base.features.levels),
          };
    return new MetadataImage({
      provenance,
      features,
      ...this.#topics.finish(),
      brokers: this.#brokers === undefined ? base.brokers : new Map(this.#brokers),
      controllers: this.#controllers === undefined ? base.controllers : new Map(this.#controllers),
      configs: this.#configs,
      clientQuotas: this.#clientQuotas,
      nextProducerId: this.#nextProducerId,
      acls: this.#acls,
      aclIds: this.#aclIds,
      scram: this.#scram,
      delegationTokens: this.#tokens,
    });
  }

  // ---- features and configs

  #applyFeatureLevel({ name, featureLevel }: ClusterRecordValue<"FeatureLevelRecord">): void {
    this.#changedFeatures.add(name);
    if (name !== METADATA_VERSION) {
      this.#levels ??= new Map(this.base.features.levels);
      if (featureLevel === 0) this.#levels.delete(name);
      else this.#levels.set(name, featureLevel);
      return;
    }
    if (featureLevel < METADATA_VERSION_MIN || featureLevel > METADATA_VERSION_LATEST) {
      throw new MetadataReplayError(
        `the cluster runs metadata.version ${featureLevel}; this program knows ` +
          `${METADATA_VERSION_MIN} to ${METADATA_VERSION_LATEST}`,
      );
    }
    this.#metadataVersion = featureLevel;
  }

  #applyConfig(value: ClusterRecordValue<"ConfigRecord">): void {
    const key = configKey(value.resourceType, value.resourceName);
    const values = this.#configDrafts.get(key) ?? new Map(this.#configs.get(key)?.values);
    this.#configDrafts.set(key, values);
    if (value.value === null) values.delete(value.name);
    else values.set(value.name, value.value);
    const resource = { type: value.resourceType, name: value.resourceName, values };
    if (values.size === 0) this.#configs = this.#configs.delete(key);
    else this.#configs = this.#configs.set(key, resource);
    this.#changedConfigs.set(key, resource);
  }

  #removeConfigs(type: number, name: string): void {
    const key = configKey(type, name);
    this.#configDrafts.delete(key);
    if (!this.#configs.has(key)) return;
    this.#configs = this.#configs.delete(key);
    this.#changedConfigs.set(key, { type, name, values: new Map() });
  }

  #applyClientQuota(value: ClusterRecordValue<"ClientQuotaRecord">): void {
    const entity = new Map(value.entity.map((part) => [part.entityType, part.entityName]));
    const key = quotaKey(entity);
    const values = new Map(this.#clientQuotas.get(key)?.values);
    if (value.remove) values.delete(value.key);
    else values.set(value.key, value.value);
    if (values.size === 0) this.#clientQuotas = this.#clientQuotas.delete(key);
    else this.#clientQuotas = this.#clientQuotas.set(key, { entity, values });
  }

  // ---- brokers and controllers

  #brokerDraft(): Map<number, BrokerImage> {
    this.#brokers ??= new Map(this.base.brokers);
    return this.#brokers;
  }

  #controllerDraft(): Map<number, ControllerImage> {
    this.#controllers ??= new Map(this.base.controllers);
    return this.#controllers;
  }

  #setBroker(broker: BrokerImage): void {
    this.#brokerDraft().set(broker.id, broker);
  }

  #setController(controller: ControllerImage): void {
    this.#controllerDraft().set(controller.id, controller);
  }

  #registered(id: number, epoch: number): BrokerImage {
    const broker = this.#brokerDraft().get(id);
    if (broker === undefined || broker.epoch !== epoch) {
      throw new MetadataReplayError(
        `a record names broker ${id} with epoch ${epoch}, which is not registered`,
      );
    }
    return broker;
  }

  #unregisterBroker(value: ClusterRecordValue<"UnregisterBrokerRecord">): void {
    this.#registered(value.brokerId, value.brokerEpoch);
    this.#brokerDraft().delete(value.brokerId);
  }

  #fence(id: number, epoch: number, fenced: boolean): void {
    this.#setBroker({ ...this.#registered(id, epoch), fenced });
  }

  #applyBrokerChange(value: ClusterRecordValue<"BrokerRegistrationChangeRecord">): void {
    const before = this.#registered(value.brokerId, value.brokerEpoch);
    if (
      Math.abs(value.fenced) > 1 ||
      value.inControlledShutdown < 0 ||
      value.inControlledShutdown > 1
    ) {
      throw new MetadataReplayError("a broker registration changes to an unknown state");
    }
    this.#setBroker({
      ...before,
      fenced: value.fenced === 0 ? before.fenced : value.fenced === 1,
      inControlledShutdown: before.inControlledShutdown || value.inControlledShutdown === 1,
      logDirs: value.logDirs.length === 0 ? before.logDirs : value.logDirs,
      cordonedLogDirs: value.cordonedLogDirs ?? before.cordonedLogDirs,
    });
  }

  // ---- security

  #setAcl(acl: AclImage): void {
    this.#removeAcl(acl.id);
    this.#acls = this.#acls.set(acl.id, acl);
    this.#aclIds = this.#aclIds.set(aclKey(acl), acl.id);
  }

  #removeAcl(id: Uuid): void {
    const before = this.#acls.get(id);
    if (before !== undefined) {
      this.#acls = this.#acls.delete(id);
      const key = aclKey(before);
      if (this.#aclIds.get(key) === id) this.#aclIds = this.#aclIds.delete(key);
    }
    this.#changedAcls.add(id);
  }

  #applyScram(value: ClusterRecordValue<"UserScramCredentialRecord">): void {
    const key = scramKey(value.mechanism, value.name);
    this.#scram = this.#scram.set(key, {
      user: value.name,
      mechanism: value.mechanism,
      salt: value.salt,
      storedKey: value.storedKey,
      serverKey: value.serverKey,
      iterations: value.iterations,
    });
  }

  #removeScram(mechanism: number, user: string): void {
    const key = scramKey(mechanism, user);
    this.#scram = this.#scram.delete(key);
  }

  #applyToken(value: ClusterRecordValue<"DelegationTokenRecord">): void {
    this.#tokens = this.#tokens.set(value.tokenId, {
      tokenId: value.tokenId,
      owner: value.owner,
      requester: value.requester,
      renewers: value.renewers,
      issueTimestampMs: value.issueTimestamp,
      maxTimestampMs: value.maxTimestamp,
      expirationTimestampMs: value.expirationTimestamp,
    });
  }
}

function brokerOfRecord(value: ClusterRecordValue<"RegisterBrokerRecord">): BrokerImage {
  return {
    id: value.brokerId,
    epoch: value.brokerEpoch,
    incarnationId: value.incarnationId,
    endpoints: value.endPoints,
    features: value.features.map(featureRange),
    rack: value.rack,
    fenced: value.fenced,
    inControlledShutdown: value.inControlledShutdown,
    isMigratingZkBroker: value.isMigratingZkBroker,
    logDirs: value.logDirs,
    cordonedLogDirs: value.cordonedLogDirs,
  };
}

function controllerOfRecord(
  value: ClusterRecordValue<"RegisterControllerRecord">,
): ControllerImage {
  return {
    id: value.controllerId,
    incarnationId: value.incarnationId,
    zkMigrationReady: value.zkMigrationReady,
    endpoints: value.endPoints,
    features: value.features.map(featureRange),
  };
}

function featureRange(feature: {
  readonly name: string;
  readonly minSupportedVersion: number;
  readonly maxSupportedVersion: number;
}): FeatureRange {
  const { name, minSupportedVersion, maxSupportedVersion } = feature;
  return { name, min: minSupportedVersion, max: maxSupportedVersion };
}
