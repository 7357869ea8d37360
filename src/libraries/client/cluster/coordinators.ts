import type { Clock } from "../../../common/platform/clock.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  findCoordinatorRequest,
  findCoordinatorResponse,
  type FindCoordinatorResponse,
} from "../../../common/protocol/messages/find-coordinator.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { brokerError, throwOnError, type KafkaErrorContext } from "../errors/errors.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { Coalesced } from "./coalesced.ts";
import type { BrokerConnection } from "../../../common/wire/connection.ts";
import { notInMoldau } from "./missing-api.ts";

const findCoordinatorCall = apiCall(findCoordinatorRequest, findCoordinatorResponse);
/** Since this version one request can ask for several coordinators. */
const LIST_VERSION = 4;
/** The cache is emptied at most this often, because a program may use ever new groups and transactional ids. */
const CACHED_MS = 3_600_000;

/** Kinds of coordinators. */
export type CoordinatorType = "group" | "transaction" | "share";

const keyTypes: Readonly<Record<CoordinatorType, number>> = { group: 0, transaction: 1, share: 2 };

/** The broker that is the coordinator. */
export interface FoundCoordinator {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

type Answer = Omit<ElementOf<FindCoordinatorResponse["coordinators"]>, "key">;

export interface CoordinatorsOptions {
  readonly clock: Clock;
  /** Connects to any broker. */
  readonly connect: () => Promise<BrokerConnection>;
  /** The timeout of one response. */
  readonly timeoutMs: () => number;
}

/** Finds and caches coordinators. Calls at the same time share a request. */
export class Coordinators {
  readonly #options: CoordinatorsOptions;
  readonly #known: Readonly<Record<CoordinatorType, Map<string, number>>> = {
    group: new Map(),
    transaction: new Map(),
    share: new Map(),
  };
  readonly #questions: Readonly<
    Record<CoordinatorType, Coalesced<string, ReadonlyMap<string, Answer>>>
  >;
  #emptiedMs: number;

  constructor(options: CoordinatorsOptions) {
    this.#options = options;
    this.#emptiedMs = options.clock.monotonicMs();
    this.#questions = {
      group: new Coalesced((keys) => this.#ask("group", keys)),
      transaction: new Coalesced((keys) => this.#ask("transaction", keys)),
      share: new Coalesced((keys) => this.#ask("share", keys)),
    };
  }

  /** The cached node id of the coordinator. */
  known(type: CoordinatorType, key: string): number | undefined {
    return this.#known[type].get(key);
  }

  /** Requests the coordinator. Throws the error of the broker, such as COORDINATOR_NOT_AVAILABLE. */
  async find(type: CoordinatorType, key: string): Promise<FoundCoordinator> {
    const answer = (await this.#questions[type].join([key])).get(key);
    const context = contextOf(type, key);
    if (answer === undefined) throw brokerError(ErrorCode.COORDINATOR_NOT_AVAILABLE, context);
    if (answer.errorCode === ErrorCode.UNSUPPORTED_VERSION && type === "transaction") {
      // Apache Kafka supports transactions in every version that has this API.
      const remedy = notInMoldau("transactions");
      throw brokerError(answer.errorCode, context, answer.errorMessage, { remedy });
    }
    throwOnError(answer.errorCode, { api: "FindCoordinator", ...context }, answer.errorMessage);
    if (this.#options.clock.monotonicMs() - this.#emptiedMs > CACHED_MS) this.forgetAll();
    this.#known[type].set(key, answer.nodeId);
    return answer;
  }

  forget(type: CoordinatorType, key: string): void {
    this.#known[type].delete(key);
  }

  /** Forgets all that a broker coordinated. */
  forgetNode(nodeId: number): void {
    for (const known of Object.values(this.#known)) {
      for (const [key, coordinator] of known) if (coordinator === nodeId) known.delete(key);
    }
  }

  forgetAll(): void {
    this.#emptiedMs = this.#options.clock.monotonicMs();
    for (const known of Object.values(this.#known)) known.clear();
  }

  async #ask(
    type: CoordinatorType,
    keys: ReadonlySet<string>,
  ): Promise<ReadonlyMap<string, Answer>> {
    const connection = await this.#options.connect();
    const options = { timeoutMs: this.#options.timeoutMs() };
    const keyType = keyTypes[type];
    const answers = new Map<string, Answer>();
    if ((connection.versionOf(findCoordinatorCall) ?? 0) >= LIST_VERSION) {
      const body = { keyType, coordinatorKeys: [...keys] };
      const { coordinators } = await connection.request(findCoordinatorCall, body, options);
      for (const coordinator of coordinators) answers.set(coordinator.key, coordinator);
      return answers;
    }
    const asked = [...keys].map(async (key) => {
      answers.set(key, await connection.request(findCoordinatorCall, { key, keyType }, options));
    });
    await Promise.all(asked);
    return answers;
  }
}

function contextOf(type: CoordinatorType, key: string): KafkaErrorContext {
  return type === "transaction" ? { transactionalId: key } : { group: key };
}
