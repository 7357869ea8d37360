import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import {
  produceRequest,
  produceResponse,
  type ProduceRequestInput,
  type ProduceResponse,
} from "../../../../common/protocol/messages/produce.ts";
import type { ElementOf } from "../../../../common/protocol/schema.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import type { BrokerConnection } from "../../../../common/wire/connection.ts";
import type { QueuedBatch } from "../batches/producer-topic.ts";

/** Topics by id (KIP-516): if a topic was deleted and created again, it does not get records for the old one. */
const byId = apiCall(produceRequest, produceResponse);
/** Topics by name. Since version 12 writing to a partition adds it to the transaction (KIP-890). */
const byName = apiCall(produceRequest, produceResponse, 12);
/** The last version before that. */
export const beforeImplicit = apiCall(produceRequest, produceResponse, 11);
const TOPIC_ID_VERSION = 13;
/** For so few batches, searching the response costs less than indexing it. */
const SEARCHED_BATCHES_MAX = 16;

export type PartitionResponse = ElementOf<
  ElementOf<ProduceResponse["responses"]>["partitionResponses"]
>;
type TopicData = NonNullable<ProduceRequestInput["topicData"]>[number];
type PartitionData = NonNullable<TopicData["partitionData"]>[number];

export interface ProduceParameters {
  readonly acks: number;
  readonly timeoutMs: number;
  readonly transactionalId: string | null;
  /** Whether writing to a partition adds it to the transaction. */
  readonly addsImplicitly: boolean;
}

/** A Produce request with at most one sealed batch per partition. */
export class ProduceRequest {
  readonly batches: readonly QueuedBatch[];
  readonly call: typeof byId;
  readonly body: ProduceRequestInput;
  /** Topic ids or names of the batches when they were sent, to find them in the response. */
  readonly #topics: readonly string[];
  readonly #isById: boolean;

  constructor(
    batches: readonly QueuedBatch[],
    connection: BrokerConnection,
    parameters: ProduceParameters,
  ) {
    const { acks, transactionalId, addsImplicitly } = parameters;
    let timeoutMs = Infinity;
    let mayGoById = addsImplicitly && connection.versionOf(byId) === TOPIC_ID_VERSION;
    for (const batch of batches) {
      timeoutMs = Math.min(timeoutMs, batch.format.replicationTimeoutMs ?? parameters.timeoutMs);
      mayGoById &&= topicIdOf(batch) !== ZERO_UUID;
    }
    this.batches = batches;
    this.#isById = mayGoById;
    this.#topics = batches.map((batch) => (mayGoById ? topicIdOf(batch) : batch.queue.topic.name));
    this.call = mayGoById ? byId : addsImplicitly ? byName : beforeImplicit;
    this.body = { transactionalId, acks, timeoutMs, topicData: this.#topicData() };
  }

  /** The result of each batch, in the order of the batches; `undefined` if the response lacks it. */
  answersIn({ responses }: ProduceResponse): (PartitionResponse | undefined)[] {
    if (this.batches.length <= SEARCHED_BATCHES_MAX) {
      return this.batches.map(({ queue }, place) =>
        this.#search(responses, this.#topics[place]!, queue.partition),
      );
    }
    const answers = new Map<string, PartitionResponse>();
    for (const { name, topicId, partitionResponses } of responses) {
      const topic = this.#isById ? topicId : name;
      for (const answer of partitionResponses) answers.set(`${answer.index} ${topic}`, answer);
    }
    return this.batches.map(({ queue }, place) =>
      answers.get(`${queue.partition} ${this.#topics[place]!}`),
    );
  }

  #search(
    responses: ProduceResponse["responses"],
    topic: string,
    partition: number,
  ): PartitionResponse | undefined {
    for (const { name, topicId, partitionResponses } of responses) {
      if ((this.#isById ? topicId : name) !== topic) continue;
      for (const answer of partitionResponses) if (answer.index === partition) return answer;
    }
    return undefined;
  }

  #topicData(): TopicData[] {
    const first = this.#topics[0]!;
    if (this.#topics.every((topic) => topic === first)) return [this.#dataOf(first, this.batches)];
    const byTopic = Map.groupBy(this.batches, (_, place) => this.#topics[place]!);
    return Array.from(byTopic, ([topic, batches]) => this.#dataOf(topic, batches));
  }

  #dataOf(topic: string, batches: readonly QueuedBatch[]): TopicData {
    const partitionData = batches.map(partitionDataOf);
    return this.#isById ? { topicId: topic, partitionData } : { name: topic, partitionData };
  }
}

function partitionDataOf({ queue, bytes }: QueuedBatch): PartitionData {
  return { index: queue.partition, records: bytes };
}

function topicIdOf({ queue }: QueuedBatch): string {
  return queue.topic.metadata?.topicId ?? ZERO_UUID;
}
