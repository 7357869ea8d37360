import { askController } from "../../client/calls/requests/routes.ts";
import { isTransient } from "../../client/calls/requests/settle.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import type { Deadline } from "../../client/cluster/deadline.ts";
import { throwOnError, type KafkaError } from "../../client/errors/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Fields, InputOf, Message, ValueOf } from "../../../common/protocol/schema.ts";
import type { ApiCall } from "../../../common/wire/api-call.ts";
import type { ClientOwner } from "../connection/client-owner.ts";
import { randomPauseMs, type Retry } from "../connection/retry.ts";
import { KafkaJSNumberOfRetriesExceeded, KafkaJSProtocolError } from "../errors/errors.ts";
import { protocolError } from "../errors/translate.ts";
import type { Logger } from "../logger.ts";

/** Where the requests of one call go, and until when they are repeated. */
export interface Call {
  readonly cluster: Cluster;
  readonly deadline: Deadline;
}

/** One call of a method of the admin. */
export interface AdminCall extends Call {
  readonly logger: Logger;
  readonly retry: Retry;
}

/** Runs the requests of a method, connects first if necessary, and translates errors to those of kafkajs. */
export type Run = <T>(requests: (call: AdminCall) => Promise<T>) => Promise<T>;

export function runWith(owner: ClientOwner): Run {
  const { logger, retry } = owner;
  return (requests) =>
    owner.call(({ cluster }, bounds) =>
      requests({ cluster, deadline: cluster.deadline(bounds), logger, retry }),
    );
}

/** Repeats an attempt as `retry` describes while its topic is unknown, because the topic may be new. */
export async function onceKnown<T>(call: AdminCall, attempt: () => Promise<T>): Promise<T> {
  const { retry, cluster, deadline } = call;
  for (let retryCount = 0; ; retryCount++) {
    try {
      return await attempt();
    } catch (thrown) {
      if (!(thrown instanceof KafkaJSProtocolError)) throw thrown;
      if (thrown.code !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) throw thrown;
      const retryTime = randomPauseMs(retry, retryCount, cluster.platform);
      if (retryCount >= retry.retries) {
        throw new KafkaJSNumberOfRetriesExceeded(thrown, { retryCount, retryTime });
      }
      await deadline.wait(retryTime);
      deadline.check(thrown);
    }
  }
}

/** The part of a response that says whether something succeeded. */
export interface Result {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** Sends a request to the controller. Repeats it if one of its results has a transient error, and throws no other. */
export function atController<Request extends Fields, Response extends Fields>(
  { cluster, deadline }: Call,
  api: ApiCall<Request, Response>,
  body: InputOf<Message<Request>>,
  resultsOf: (response: ValueOf<Message<Response>>) => readonly Result[],
): Promise<ValueOf<Message<Response>>> {
  return askController(cluster, api, body, deadline, (response) =>
    throwFirstError(resultsOf(response).filter(({ errorCode }) => isTransient(errorCode))),
  );
}

/** Throws the error of the first result that has one. */
export function throwFirstError(results: readonly Result[]): void {
  for (const { errorCode, errorMessage } of results) throwOnError(errorCode, {}, errorMessage);
}

/** The error with which a broker refused one item. An error without a broker's answer is thrown, and ends the call. */
export function refusalOf(error: KafkaError): KafkaJSProtocolError {
  if (error.errorCode === undefined) throw error;
  return protocolError(error.errorCode, error.message);
}

/**
 * Gives a result the type that kafkajs declares for it. Some of these types have other fields than kafkajs returns,
 * and programs depend on both: on the types to compile, and on the values to run.
 */
export function asDeclared<Declared>(result: unknown): Declared {
  return result as Declared;
}
