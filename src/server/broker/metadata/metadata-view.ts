import { valuesByKey } from "../../../common/core/persistent-map.ts";
import type { FeaturesView } from "../../controller/quorum-member.ts";
import { isDirectoryOnline } from "../../controller/rules/election-rules.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import type { MetadataImage, PartitionImage, TopicImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import { restoreOrderOf } from "../../metadata/restore-order.ts";

/** The metadata of the cluster, as far as this node has them. */
export interface ClusterMetadata {
  readonly image: MetadataImage;
  features(): FeaturesView;
}

/** A broker's address as responses name it. */
export interface NodeEndpoint {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
}

/** What handlers look up in the metadata, always in the newest image. */
export class MetadataView implements ClusterMetadata {
  readonly #source: ClusterMetadata;

  constructor(source: ClusterMetadata) {
    this.#source = source;
  }

  get image(): MetadataImage {
    return this.#source.image;
  }

  features(): FeaturesView {
    return this.#source.features();
  }

  topics(): TopicImage[] {
    return [...valuesByKey(this.image.topicsByName)];
  }

  /** Clients see no leaders while a topic is being restored, so that tools do not wait for it. */
  partitionsForClients({ name, partitions }: TopicImage): readonly PartitionImage[] {
    if (restoreOrderOf(this.image, name) === undefined) return partitions;
    return partitions.map((partition) => ({ ...partition, leader: NO_LEADER }));
  }

  topicName(topicId: Uuid): string | undefined {
    return this.image.topicById(topicId)?.name;
  }

  /** The brokers that are not fenced, or that are, with their addresses on one listener. */
  endpoints(listenerName: string, areFenced = false): NodeEndpoint[] {
    const nodes: NodeEndpoint[] = [];
    for (const { id, fenced, endpoints, rack } of this.image.brokers.values()) {
      if (fenced !== areFenced) continue;
      const endpoint = endpoints.find((candidate) => candidate.name === listenerName);
      if (endpoint === undefined) continue;
      nodes.push({ nodeId: id, host: endpoint.host, port: endpoint.port, rack });
    }
    return nodes;
  }

  /** The replicas on brokers that are fenced or not registered, and those in directories that are offline or full. */
  offlineReplicas(partition: PartitionImage): number[] {
    const { image } = this;
    return partition.replicas.filter((id) => {
      const broker = image.brokers.get(id);
      if (broker?.fenced !== false) return true;
      // Brokers register no directories in clusters that keep none.
      return broker.logDirs.length > 0 && !isDirectoryOnline(image, partition, id);
    });
  }
}
