import { messageOf } from "../../../common/core/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  beginQuorumEpochRequest,
  beginQuorumEpochResponse,
} from "../../../common/protocol/messages/begin-quorum-epoch.ts";
import {
  describeQuorumRequest,
  describeQuorumResponse,
} from "../../../common/protocol/messages/describe-quorum.ts";
import {
  endQuorumEpochRequest,
  endQuorumEpochResponse,
} from "../../../common/protocol/messages/end-quorum-epoch.ts";
import {
  fetchSnapshotRequest,
  fetchSnapshotResponse,
} from "../../../common/protocol/messages/fetch-snapshot.ts";
import { fetchRequest, fetchResponse } from "../../../common/protocol/messages/fetch.ts";
import { voteRequest, voteResponse } from "../../../common/protocol/messages/vote.ts";
import type { Fields, InputOf, Message, ValueOf } from "../../../common/protocol/schema.ts";
import { ProtocolError } from "../../../common/protocol/protocol-error.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { addressText } from "../../../common/wire/address.ts";
import { apiCall, type ApiCall } from "../../../common/wire/api-call.ts";
import type { ProcessWatch, WatchProcess } from "../../../common/wire/process-watch.ts";
import type { OutboundRequest, RaftResponse, VoteRequest } from "../messages.ts";
import type { PeerConnections } from "./peer-connections.ts";
import {
  fetchBody,
  fetchSnapshotBody,
  readFetchResponse,
  readFetchSnapshotResponse,
} from "./peer-fetch-messages.ts";
import {
  beginQuorumEpochBody,
  endQuorumEpochBody,
  METADATA_TOPIC,
  readQuorumEpochResponse,
  readVoteResponse,
  voteBody,
} from "./peer-messages.ts";
import { VoterRequests } from "../voters/voter-requests.ts";
import type { VoterEndpoint } from "../voters/voter-set.ts";

const vote = apiCall(voteRequest, voteResponse);
const beginQuorumEpoch = apiCall(beginQuorumEpochRequest, beginQuorumEpochResponse);
const endQuorumEpoch = apiCall(endQuorumEpochRequest, endQuorumEpochResponse);
const fetch = apiCall(fetchRequest, fetchResponse);
const fetchSnapshot = apiCall(fetchSnapshotRequest, fetchSnapshotResponse);
const describeQuorum = apiCall(describeQuorumRequest, describeQuorumResponse);

export type Destination = Pick<OutboundRequest, "to" | "endpoints">;

export interface PeersOptions {
  readonly connections: PeerConnections;
  readonly clusterId: string;
  /** Name of the listener on which the controllers talk to each other. */
  readonly listenerName: string;
  /** Asked for the leader by a node that does not know it. */
  readonly bootstrapServers: readonly VoterEndpoint[];
  readonly logger: Logger;
  /** `controller.quorum.fetch.timeout.ms` */
  readonly fetchTimeoutMs: number;
  /** Notices the end of a leader's process. Without it an election waits for the fetch timeout. */
  readonly watch?: WatchProcess | undefined;
}

/** What came back for a request. */
export interface PeerAnswer {
  readonly response: RaftResponse;
  /** Whole batches of a Fetch, or bytes of a FetchSnapshot. */
  readonly bytes: Buffer;
}

const NO_BYTES = Buffer.alloc(0);
/** Bootstrap servers have no ids; like in Kafka they are numbered downwards from here. */
const BOOTSTRAP_ID_MAX = -2;

/** Sends the requests that the consensus asks for to other controllers. */
export class Peers {
  /** Requests that are not part of the consensus. */
  readonly voters: VoterRequests;
  readonly #options: PeersOptions;
  readonly #ofOtherClusters = new Set<string>();
  #leaderWatch: ProcessWatch | undefined;

  constructor(options: PeersOptions) {
    const { connections, clusterId, listenerName } = options;
    this.#options = options;
    this.voters = new VoterRequests(connections, clusterId, listenerName);
  }

  /** The ids under which the consensus addresses the bootstrap servers. */
  get bootstrapIds(): number[] {
    return this.#options.bootstrapServers.map((_server, index) => BOOTSTRAP_ID_MAX - index);
  }

  /** Sends a request. Resolves with `undefined` when no usable response arrives. */
  async send(outbound: OutboundRequest): Promise<PeerAnswer | undefined> {
    const { to, request } = outbound;
    const endpoint = this.#endpointOf(outbound);
    if (endpoint === undefined) return undefined;
    try {
      return await this.#exchange(endpoint, outbound);
    } catch (thrown) {
      if (thrown instanceof ProtocolError && request.kind === "vote" && request.preVote) {
        return { response: preVoteUnsupported(request), bytes: NO_BYTES };
      }
      this.#options.logger.debug(`no response from controller ${to}: ${messageOf(thrown)}`);
      return undefined;
    }
  }

  /** Asks the leader of `epoch` for the ids of its voters. `undefined` if it does not answer. */
  async askVoterIds(
    leader: Destination,
    epoch: number,
  ): Promise<readonly number[] | "denied" | undefined> {
    const endpoint = this.#endpointOf(leader);
    if (endpoint === undefined) return undefined;
    const topics = [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }];
    try {
      const response = await this.#request(endpoint, describeQuorum, { topics });
      if (response.errorCode === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return "denied";
      const quorum = response.topics[0]?.partitions[0];
      if (quorum?.errorCode !== ErrorCode.NONE || quorum.leaderEpoch !== epoch) return undefined;
      return quorum.currentVoters.map(({ replicaId }) => replicaId);
    } catch (thrown) {
      this.#options.logger.debug(`no response from controller ${leader.to}: ${messageOf(thrown)}`);
      return undefined;
    }
  }

  /** Watches the process of the leader; `undefined` stops that. */
  watchLeader(endpoints: readonly VoterEndpoint[] | undefined, onEnded: () => void): void {
    this.#leaderWatch?.close();
    const address = endpoints === undefined ? undefined : this.#ownListener(endpoints);
    this.#leaderWatch =
      address === undefined ? undefined : this.#options.watch?.({ address, onEnded });
  }

  close(): void {
    this.#leaderWatch?.close();
    this.#options.connections.close();
  }

  #endpointOf({ to, endpoints }: Destination): VoterEndpoint | undefined {
    if (to <= BOOTSTRAP_ID_MAX) return this.#options.bootstrapServers[BOOTSTRAP_ID_MAX - to];
    return this.#ownListener(endpoints);
  }

  #ownListener(endpoints: readonly VoterEndpoint[]): VoterEndpoint | undefined {
    const { listenerName } = this.#options;
    return endpoints.find(({ name }) => name === listenerName) ?? endpoints[0];
  }

  /** Warns once about a controller of another cluster, which would otherwise look like one that is down. */
  async #request<Req extends Fields, Res extends Fields>(
    endpoint: VoterEndpoint,
    call: ApiCall<Req, Res>,
    body: InputOf<Message<Req>>,
  ): Promise<ValueOf<Message<Res>>> {
    const { connections, clusterId, logger } = this.#options;
    const response = await connections.request(endpoint, call, body);
    const address = addressText(endpoint);
    if (!isOfOtherCluster(response)) this.#ofOtherClusters.delete(address);
    else if (!this.#ofOtherClusters.has(address)) {
      this.#ofOtherClusters.add(address);
      logger.warn(
        `the controller at ${address} belongs to a cluster other than ${clusterId}, the one of this node`,
        {
          remedy:
            "Check the addresses of the controllers. If this node is new and has never joined, start it with an empty disk and their CLUSTER_ID. After a restore, the former id works only while the node can reach the bucket.",
        },
      );
    }
    return response;
  }

  async #exchange(
    endpoint: VoterEndpoint,
    { request }: OutboundRequest,
  ): Promise<PeerAnswer | undefined> {
    const { clusterId, listenerName, fetchTimeoutMs } = this.#options;
    switch (request.kind) {
      case "vote": {
        const body = await this.#request(endpoint, vote, voteBody(request, clusterId));
        return withoutBytes(readVoteResponse(body, listenerName));
      }
      case "begin-quorum-epoch": {
        const asked = beginQuorumEpochBody(request, clusterId);
        const body = await this.#request(endpoint, beginQuorumEpoch, asked);
        return withoutBytes(readQuorumEpochResponse(request.kind, body, listenerName));
      }
      case "end-quorum-epoch": {
        const asked = endQuorumEpochBody(request, clusterId);
        const body = await this.#request(endpoint, endQuorumEpoch, asked);
        return withoutBytes(readQuorumEpochResponse(request.kind, body, listenerName));
      }
      case "fetch": {
        const asked = fetchBody(request, clusterId, fetchTimeoutMs);
        const body = await this.#request(endpoint, fetch, asked);
        const fetched = readFetchResponse(request, body, listenerName);
        return fetched && { response: fetched.answer, bytes: fetched.batches };
      }
      case "fetch-snapshot": {
        const asked = fetchSnapshotBody(request, clusterId);
        const body = await this.#request(endpoint, fetchSnapshot, asked);
        const fetched = readFetchSnapshotResponse(body, listenerName);
        return fetched && { response: fetched.answer, bytes: fetched.bytes };
      }
    }
  }
}

function isOfOtherCluster(response: unknown): boolean {
  if (typeof response !== "object" || response === null || !("errorCode" in response)) return false;
  return response.errorCode === ErrorCode.INCONSISTENT_CLUSTER_ID;
}

function withoutBytes(response: RaftResponse | undefined): PeerAnswer | undefined {
  return response && { response, bytes: NO_BYTES };
}

/** The answer of a voter whose Vote has no pre-votes: Kafka before 4.0. */
function preVoteUnsupported({ epoch }: VoteRequest): RaftResponse {
  const view = { epoch, leaderId: undefined, leaderEndpoints: [] };
  return { kind: "vote", error: "UNSUPPORTED_VERSION", granted: false, ...view };
}
