import {
  clientOfEnvelope,
  withoutSize,
  type ClientOfEnvelope,
} from "../broker/controller/envelope.ts";
import { controllerRoute, route, type Route } from "../broker/handlers/route.ts";
import type { Controller } from "../controller/controller.ts";
import { addRaftVoter } from "../controller/decisions/add-raft-voter.ts";
import { allocateProducerIds } from "../controller/decisions/allocate-producer-ids.ts";
import { alterClientQuotas } from "../controller/decisions/alter-client-quotas.ts";
import { alterConfigs } from "../controller/decisions/alter-configs.ts";
import { alterUserScramCredentials } from "../controller/decisions/alter-user-scram-credentials.ts";
import { alterPartitionReassignments } from "../controller/decisions/alter-partition-reassignments.ts";
import { alterPartition } from "../controller/decisions/alter-partition.ts";
import { assignReplicasToDirs } from "../controller/decisions/assign-replicas-to-dirs.ts";
import { brokerHeartbeat } from "../controller/decisions/broker-heartbeat.ts";
import { brokerRegistration } from "../controller/decisions/broker-registration.ts";
import { controllerRegistration } from "../controller/decisions/controller-registration.ts";
import { createAcls } from "../controller/decisions/create-acls.ts";
import {
  createDelegationToken,
  expireDelegationToken,
  renewDelegationToken,
} from "../controller/decisions/delegation-tokens.ts";
import { createPartitions } from "../controller/decisions/create-partitions.ts";
import { createTopics } from "../controller/decisions/create-topics.ts";
import { deleteAcls } from "../controller/decisions/delete-acls.ts";
import { deleteTopics } from "../controller/decisions/delete-topics.ts";
import { describeQuorum } from "../controller/decisions/describe-quorum.ts";
import { electLeaders } from "../controller/decisions/elect-leaders.ts";
import { incrementalAlterConfigs } from "../controller/decisions/incremental-alter-configs.ts";
import { listPartitionReassignments } from "../controller/decisions/list-partition-reassignments.ts";
import { unregisterBroker } from "../controller/decisions/unregister-broker.ts";
import { unregisterController } from "../controller/decisions/unregister-controller.ts";
import { removeRaftVoter } from "../controller/decisions/remove-raft-voter.ts";
import { updateFeatures } from "../controller/decisions/update-features.ts";
import { updateRaftVoter } from "../controller/decisions/update-raft-voter.ts";
import type { ControllerApi } from "../controller/rules/controller-api.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import { decodeRequestHead, type RequestHead } from "../../common/protocol/framing.ts";
import {
  envelopeRequest,
  envelopeResponse,
  type EnvelopeRequest,
  type EnvelopeResponseInput,
} from "../../common/protocol/messages/envelope.ts";
import { Reader } from "../../common/protocol/reader.ts";

/** The APIs with which other nodes reach the active controller. */
export function controllerRoutes(controller: Controller): readonly Route[] {
  const direct = <Request, Response>(api: ControllerApi<Request, Response>): Route =>
    controllerRoute(api, (request, context) => controller.answerClient(api, request, context));
  return [
    direct(brokerRegistration),
    direct(brokerHeartbeat),
    direct(controllerRegistration),
    direct(allocateProducerIds),
    direct(alterPartition),
    direct(assignReplicasToDirs),
    direct(addRaftVoter),
    direct(removeRaftVoter),
    direct(updateRaftVoter),
    route(envelopeRequest, envelopeResponse, (body) => openEnvelope(controller, body)),
  ];
}

/** Answers an enclosed request, and returns the response with its header. */
type AnswerEnclosed = (
  controller: Controller,
  head: RequestHead,
  reader: Reader,
  client: ClientOfEnvelope,
) => Promise<Buffer>;

function enclosed<Request, Response>(
  api: ControllerApi<Request, Response>,
): readonly [number, AnswerEnclosed] {
  const { call } = api;
  const answer: AnswerEnclosed = async (controller, head, reader, client) => {
    const { apiVersion, correlationId, clientId } = head;
    const request = call.decodeRequest(reader, apiVersion);
    const response = await controller.answerClient(api, request, {
      ...client,
      apiVersion,
      clientId: clientId ?? "",
    });
    return withoutSize(call.encodeResponse(response, apiVersion, correlationId));
  };
  return [call.api.key, answer];
}

const answers: ReadonlyMap<number, AnswerEnclosed> = new Map([
  enclosed(addRaftVoter),
  enclosed(alterClientQuotas),
  enclosed(alterConfigs),
  enclosed(alterUserScramCredentials),
  enclosed(alterPartitionReassignments),
  enclosed(createAcls),
  enclosed(createDelegationToken),
  enclosed(renewDelegationToken),
  enclosed(expireDelegationToken),
  enclosed(createPartitions),
  enclosed(createTopics),
  enclosed(deleteAcls),
  enclosed(deleteTopics),
  enclosed(describeQuorum),
  enclosed(electLeaders),
  enclosed(incrementalAlterConfigs),
  enclosed(listPartitionReassignments),
  enclosed(unregisterBroker),
  enclosed(unregisterController),
  enclosed(removeRaftVoter),
  enclosed(updateFeatures),
]);

/**
 * Envelope, version 0: a request that a broker forwards for its client (KIP-590). The client's own rights count, and
 * not those of the broker.
 */
async function openEnvelope(
  controller: Controller,
  envelope: EnvelopeRequest,
): Promise<EnvelopeResponseInput> {
  if (!controller.isActive) return { errorCode: ErrorCode.NOT_CONTROLLER };
  const client = clientOfEnvelope(envelope);
  if (client === undefined) return { errorCode: ErrorCode.PRINCIPAL_DESERIALIZATION_FAILURE };
  // The request is decided later, and the memory of its frame is used again when this returns.
  const reader = new Reader(Buffer.from(envelope.requestData));
  const head = decodeRequestHead(reader);
  const answer = answers.get(head.api.key);
  if (answer === undefined) return { errorCode: ErrorCode.INVALID_REQUEST };
  if (!head.supported) return { errorCode: ErrorCode.UNSUPPORTED_VERSION };
  return {
    errorCode: ErrorCode.NONE,
    responseData: await answer(controller, head, reader, client),
  };
}
