import assert from "node:assert/strict";
import { byCoordinator } from "../../src/libraries/client/calls/requests/routes.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { errorName } from "../../src/common/protocol/error-code.ts";
import {
  streamsGroupHeartbeatRequest,
  streamsGroupHeartbeatResponse,
  type StreamsGroupHeartbeatRequestInput,
} from "../../src/common/protocol/messages/streams-group-heartbeat.ts";
import {
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
  type StreamsGroupTopologyDescriptionUpdateRequestInput,
} from "../../src/common/protocol/messages/streams-group-topology-description-update.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { apiCall } from "../../src/common/wire/api-call.ts";
import type { BrokerConnection, RequestOptions } from "../../src/common/wire/connection.ts";

const heartbeatCall = apiCall(streamsGroupHeartbeatRequest, streamsGroupHeartbeatResponse);
const descriptionCall = apiCall(
  streamsGroupTopologyDescriptionUpdateRequest,
  streamsGroupTopologyDescriptionUpdateResponse,
);
const MEMBER_ID = "streams-member";

/** A member of a streams group without Kafka Streams: it has one subtopology, which reads `topic`. */
export class StreamsMember {
  readonly #kafka: Kafka;
  readonly #group: string;
  #epoch = 0;

  private constructor(kafka: Kafka, group: string) {
    this.#kafka = kafka;
    this.#group = group;
  }

  /** Resolves when it has tasks. `everyMs` is the time between two heartbeats; `changelogs` are topics with state. */
  static async join(
    kafka: Kafka,
    group: string,
    topic: string,
    everyMs = 50,
    changelogs: readonly string[] = [],
  ): Promise<StreamsMember> {
    const member = new StreamsMember(kafka, group);
    const reads = { subtopologyId: "0", sourceTopics: [topic], sourceTopicRegex: [] };
    const internal = {
      stateChangelogTopics: changelogs.map((name) => ({
        name,
        partitions: 0,
        replicationFactor: 0,
        topicConfigs: [],
      })),
      repartitionSinkTopics: [],
      repartitionSourceTopics: [],
      copartitionGroups: [],
    };
    const tasks = await member.#beat({
      topology: { epoch: 0, subtopologies: [{ ...reads, ...internal }] },
      rebalanceTimeoutMs: 10_000,
      processId: "process",
      activeTasks: [],
      standbyTasks: [],
      warmupTasks: [],
    });
    if (tasks > 0) return member;
    const { clock } = kafka.cluster.platform;
    const hasTasks = async (): Promise<boolean> => (await member.beat()) > 0;
    await eventually(clock, "the member gets its tasks", hasTasks, { everyMs });
    return member;
  }

  async leave(): Promise<void> {
    this.#epoch = -1;
    await this.beat();
  }

  get epoch(): number {
    return this.#epoch;
  }

  /** Sends a heartbeat without changes. */
  beat(): Promise<number> {
    return this.#beat({});
  }

  /** Sends all nodes of the topology. */
  async describeTopology(
    topologyDescription: StreamsGroupTopologyDescriptionUpdateRequestInput["topologyDescription"],
  ): Promise<void> {
    const request = { memberId: MEMBER_ID, topologyEpoch: 0, topologyDescription };
    await this.#ask(async (connection, groupId, bounds) => {
      const all = { groupId, ...request };
      const response = await connection.request(descriptionCall, all, bounds);
      assert.equal(errorName(response.errorCode), "NONE", response.errorMessage ?? "");
    });
  }

  /** Sends a heartbeat, and returns how many subtopologies it has new tasks of. */
  async #beat(changes: Partial<StreamsGroupHeartbeatRequestInput>): Promise<number> {
    let tasks = 0;
    await this.#ask(async (connection, groupId, bounds) => {
      const request = {
        groupId,
        memberId: MEMBER_ID,
        memberEpoch: this.#epoch,
        endpointInformationEpoch: 0,
        ...changes,
      };
      const response = await connection.request(heartbeatCall, request, bounds);
      assert.equal(errorName(response.errorCode), "NONE", response.errorMessage ?? "");
      this.#epoch = response.memberEpoch;
      tasks = response.activeTasks?.length ?? 0;
    });
    return tasks;
  }

  /** Sends a request to the coordinator of the group. */
  async #ask(
    send: (connection: BrokerConnection, group: string, bounds: RequestOptions) => Promise<void>,
  ) {
    const { cluster } = this.#kafka;
    const deadline = cluster.deadline({});
    await byCoordinator<string, undefined>({
      cluster,
      items: [this.#group],
      deadline,
      keyOf: (group) => group,
      contextOf: (group) => ({ api: undefined, group }),
      perRequestMax: 1,
      ask: async (connection, [group = ""], settle) => {
        await send(connection, group, cluster.bounds(deadline));
        settle.done(group, undefined);
      },
    });
  }
}
