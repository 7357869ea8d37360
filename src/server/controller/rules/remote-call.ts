import type { Api } from "../../../common/protocol/apis.ts";
import {
  decodeRequestBody,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  type RequestOptions,
} from "../../../common/protocol/framing.ts";
import type { Reader } from "../../../common/protocol/reader.ts";
import type { AnyMessage, Fields, InputOf, Message } from "../../../common/protocol/schema.ts";
import type { PeerConnections } from "../../raft/peers/peer-connections.ts";
import type { BrokerAddress } from "../../../common/wire/address.ts";
import { apiCall } from "../../../common/wire/api-call.ts";

/** How the request of an API reaches a controller in another process. */
export interface RemoteCall<Request, Response> {
  readonly api: Api;
  readonly request: AnyMessage;
  readonly response: AnyMessage;
  /** Sends the request itself, in the newest version that both sides have. */
  send(connections: PeerConnections, to: BrokerAddress, request: Request): Promise<Response>;
  /** A whole request with its size and header, for an Envelope. */
  encode(request: Request, apiVersion: number, options: RequestOptions): Buffer[];
  /** Reads a response with its header, without the size. */
  decode(response: Buffer, apiVersion: number): Response;
  /** The controller's side of {@link encode}: the body after the header. */
  decodeRequest(reader: Reader, apiVersion: number): Request;
  /** The controller's side of {@link decode}: a whole response with its size and header. */
  encodeResponse(response: Response, apiVersion: number, correlationId: number): Buffer[];
}

/** The call of the API to which the messages belong. */
export function remoteCall<Req extends Fields, Res extends Fields>(
  request: Message<Req>,
  response: Message<Res>,
) {
  const call = apiCall(request, response);
  return {
    api: call.api,
    request,
    response,
    send: (connections: PeerConnections, to: BrokerAddress, body: InputOf<Message<Req>>) =>
      connections.request(to, call, body),
    encode: (body: InputOf<Message<Req>>, apiVersion: number, options: RequestOptions) =>
      encodeRequest(request, apiVersion, options, body),
    decode: (bytes: Buffer, apiVersion: number) => decodeResponse(response, apiVersion, bytes).body,
    decodeRequest: (reader: Reader, apiVersion: number) =>
      decodeRequestBody(request, apiVersion, reader),
    encodeResponse: (body: InputOf<Message<Res>>, apiVersion: number, correlationId: number) =>
      encodeResponse(response, apiVersion, correlationId, body),
  };
}
