import {
  addRaftVoterRequest,
  addRaftVoterResponse,
} from "../../../common/protocol/messages/add-raft-voter.ts";
import {
  apiVersionsRequest,
  apiVersionsResponse,
} from "../../../common/protocol/messages/api-versions.ts";
import {
  removeRaftVoterRequest,
  removeRaftVoterResponse,
} from "../../../common/protocol/messages/remove-raft-voter.ts";
import {
  updateRaftVoterRequest,
  updateRaftVoterResponse,
} from "../../../common/protocol/messages/update-raft-voter.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { ProtocolError } from "../../../common/protocol/protocol-error.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import type { PeerConnections } from "../peers/peer-connections.ts";
import type { KraftVersionRange, VoterAddress } from "./voter-changes.ts";
import type { ReplicaKey, Voter, VoterEndpoint } from "./voter-set.ts";

const apiVersions = apiCall(apiVersionsRequest, apiVersionsResponse);
const addRaftVoter = apiCall(addRaftVoterRequest, addRaftVoterResponse);
const removeRaftVoter = apiCall(removeRaftVoterRequest, removeRaftVoterResponse);
const updateRaftVoter = apiCall(updateRaftVoterRequest, updateRaftVoterResponse);

const KRAFT_VERSION = "kraft.version";
const SOFTWARE = { clientSoftwareName: "moldau", clientSoftwareVersion: "0" };
const COMMIT_MS_MAX = 30_000;

/** Requests between controllers that concern the voters (KIP-853). */
export class VoterRequests {
  readonly #connections: PeerConnections;
  readonly #clusterId: string;
  readonly #listenerName: string;

  constructor(connections: PeerConnections, clusterId: string, listenerName: string) {
    this.#connections = connections;
    this.#clusterId = clusterId;
    this.#listenerName = listenerName;
  }

  /**
   * The levels of kraft.version that a controller supports; `undefined` if it does not answer. The request names the node
   * (KIP-1242), because another controller may answer at a copied address or at `localhost`.
   */
  async rangeOf({ id, endpoints }: VoterAddress): Promise<KraftVersionRange | undefined> {
    const body = { ...SOFTWARE, clusterId: this.#clusterId, nodeId: id };
    const response = await this.#send(endpoints, (to) =>
      this.#connections.request(to, apiVersions, body),
    );
    if (response?.errorCode !== ErrorCode.NONE) return undefined;
    const range = response.supportedFeatures.find(({ name }) => name === KRAFT_VERSION);
    return { min: range?.minVersion ?? 0, max: range?.maxVersion ?? 0 };
  }

  /** Each of these returns the leader's error code, or `undefined` if it does not answer. */
  async add(leader: readonly VoterEndpoint[], voter: Voter): Promise<number | undefined> {
    const response = await this.#send(leader, (to) =>
      this.#connections.request(to, addRaftVoter, {
        clusterId: this.#clusterId,
        timeoutMs: COMMIT_MS_MAX,
        voterId: voter.id,
        voterDirectoryId: voter.directoryId,
        listeners: voter.endpoints,
        // The leader could wait for this node to have the record, and this node for the answer.
        ackWhenCommitted: false,
      }),
    );
    return response?.errorCode;
  }

  async remove(leader: readonly VoterEndpoint[], key: ReplicaKey): Promise<number | undefined> {
    const response = await this.#send(leader, (to) =>
      this.#connections.request(to, removeRaftVoter, {
        clusterId: this.#clusterId,
        voterId: key.id,
        voterDirectoryId: key.directoryId,
      }),
    );
    return response?.errorCode;
  }

  async update(
    leader: readonly VoterEndpoint[],
    epoch: number,
    voter: Voter,
  ): Promise<number | undefined> {
    const response = await this.#send(leader, (to) =>
      this.#connections.request(to, updateRaftVoter, {
        clusterId: this.#clusterId,
        currentLeaderEpoch: epoch,
        voterId: voter.id,
        voterDirectoryId: voter.directoryId,
        listeners: voter.endpoints,
        kRaftVersionFeature: {
          minSupportedVersion: voter.kraftVersionMin,
          maxSupportedVersion: voter.kraftVersionMax,
        },
      }),
    );
    return response?.errorCode;
  }

  async #send<R>(
    endpoints: readonly VoterEndpoint[],
    request: (to: VoterEndpoint) => Promise<R>,
  ): Promise<R | undefined> {
    const to = endpoints.find(({ name }) => name === this.#listenerName) ?? endpoints[0];
    if (to === undefined) return undefined;
    try {
      return await request(to);
    } catch (thrown) {
      if (thrown instanceof WireError || thrown instanceof ProtocolError) return undefined;
      throw thrown;
    }
  }
}
