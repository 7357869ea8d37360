import type { Timer } from "../../../common/platform/clock.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  metadataRequest,
  metadataResponse,
  type MetadataResponse,
} from "../../../common/protocol/messages/metadata.ts";
import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { brokerError } from "../errors/errors.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { backoffMs, RETRY_BACKOFF } from "../../../common/wire/backoff.ts";
import { requestControllers } from "./controller-metadata.ts";
import { Coalesced } from "./coalesced.ts";
import type { BrokerConnection, RequestOptions } from "../../../common/wire/connection.ts";
import type { MetadataCache } from "./metadata-cache.ts";

export const metadataCall = apiCall(metadataRequest, metadataResponse);
/** Since this version null asks for all topics, and an empty list for none. */
const NULL_IS_ALL_VERSION = 1;
const AUTO_CREATE_VERSION = 4;
/** A topic stays in the cache at least this long after its last use, however often it is refreshed (`metadata.max.idle.ms`). */
const TOPIC_IDLE_MS = 300_000;

/**
 * Asks one broker for topics by name, or for all with `null`. Brokers before 0.11 decide themselves whether they create
 * missing ones.
 */
export function requestTopics(
  connection: BrokerConnection,
  names: readonly string[] | null,
  bounds: RequestOptions,
  create = false,
): Promise<MetadataResponse> {
  const version = connection.versionOf(metadataCall) ?? 0;
  const everything = version < NULL_IS_ALL_VERSION ? [] : null;
  const body = {
    topics: names === null ? everything : names.map((name) => ({ name })),
    allowAutoTopicCreation: version < AUTO_CREATE_VERSION || create,
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  };
  return connection.request(metadataCall, body, bounds);
}

export interface MetadataRefresherOptions {
  readonly platform: Pick<Platform, "clock" | "random">;
  readonly logger: Logger;
  readonly cache: MetadataCache;
  /** For the response of one broker. */
  readonly timeoutMs: () => number;
  readonly maxAgeMs: number;
  readonly rebootstrapTriggerMs: number;
  /** The nodes are controllers. */
  readonly ofControllers?: boolean;
  /** Connects to any broker. */
  readonly connect: () => Promise<BrokerConnection>;
  /** Called after a response is in the cache. */
  readonly onLearned: (response: MetadataResponse) => void;
  readonly onFailed: (error: unknown) => void;
  /** Called when the known brokers should no longer be used. */
  readonly onRebootstrap: () => void;
}

/** Requests metadata: when a caller needs it, when it has become old, and when it turned out to be outdated. */
export class MetadataRefresher {
  readonly #options: MetadataRefresherOptions;
  readonly #some = new Coalesced<string, MetadataResponse>((names) => this.#ask([...names]));
  readonly #all = new Coalesced<never, MetadataResponse>(() => this.#ask(null));
  readonly #creating = new Coalesced<string, MetadataResponse>((names) =>
    this.#ask([...names], true),
  );
  #ageTimer: Timer | undefined;
  #sinceDropMs = 0;
  /** Whether a refresh in the background runs, or waits for its retry. */
  #isBusy = false;
  #retryTimer: Timer | undefined;
  #failures = 0;
  #failingSinceMs: number | undefined;
  #isClosed = false;

  constructor(options: MetadataRefresherOptions) {
    this.#options = options;
  }

  /**
   * Requests topics by name; an empty list gets the brokers only, `null` all topics. Calls at the same time share a
   * request.
   */
  ask(names: readonly string[] | null, create = false): Promise<MetadataResponse> {
    if (names === null) return this.#all.join([]);
    return create ? this.#creating.join(names) : this.#some.join(names);
  }

  /** Asks one broker for a topic. Only a response that has it is cached. Resolves with whether it does. */
  async askFor(
    connection: BrokerConnection,
    name: string,
    bounds: RequestOptions,
  ): Promise<boolean> {
    const response = await requestTopics(connection, [name], bounds);
    if (response.topics[0]?.errorCode !== ErrorCode.NONE || this.#isClosed) return false;
    this.#options.cache.learn(response);
    this.#options.onLearned(response);
    return true;
  }

  /** Refreshes cached topics in the background, with retries until a broker answers. */
  soon(): void {
    if (this.#isBusy || this.#isClosed) return;
    this.#isBusy = true;
    void this.#refresh();
  }

  close(): void {
    this.#isClosed = true;
    this.#ageTimer?.cancel();
    this.#retryTimer?.cancel();
  }

  async #refresh(): Promise<void> {
    const { cache, logger, platform } = this.#options;
    try {
      await this.#some.join(cache.topicNames());
      this.#failures = 0;
      this.#isBusy = false;
    } catch (thrown) {
      // An error of this program must not be hidden.
      if (!(thrown instanceof MoldauError)) throw thrown;
      if (this.#isClosed) return;
      this.#failures++;
      logger.debug("metadata could not be refreshed", { reason: messageOf(thrown) });
      const pauseMs = backoffMs(platform.random, this.#failures, RETRY_BACKOFF);
      this.#retryTimer = platform.clock.setTimer(pauseMs, () => void this.#refresh());
    }
  }

  async #ask(names: readonly string[] | null, create = false): Promise<MetadataResponse> {
    const { cache, onLearned, onFailed } = this.#options;
    try {
      const response = await this.#exchange(names, create);
      this.#failingSinceMs = undefined;
      cache.learn(response, names === null);
      this.#watchAge();
      onLearned(response);
      return response;
    } catch (thrown) {
      onFailed(thrown);
      this.#noteFailure();
      throw thrown;
    }
  }

  async #exchange(names: readonly string[] | null, create: boolean): Promise<MetadataResponse> {
    const { cache, connect, timeoutMs, onRebootstrap } = this.#options;
    const connection = await connect();
    if (this.#options.ofControllers === true) {
      return requestControllers(connection, names, { timeoutMs: timeoutMs() });
    }
    // Cached topics that may be outdated are requested with the others.
    const wanted =
      names === null ? null : [...new Set([...names, ...(create ? [] : cache.staleTopicNames())])];
    const response = await requestTopics(connection, wanted, { timeoutMs: timeoutMs() }, create);
    if (response.errorCode === ErrorCode.REBOOTSTRAP_REQUIRED) onRebootstrap();
    if (response.errorCode !== ErrorCode.NONE) {
      throw brokerError(response.errorCode, {
        api: metadataCall.api.name,
        broker: connection.where,
      });
    }
    return response;
  }

  /** Brokers that accept requests but do not answer for so long may belong to another cluster by now. */
  #noteFailure(): void {
    const { platform, rebootstrapTriggerMs, onRebootstrap } = this.#options;
    const nowMs = platform.clock.monotonicMs();
    this.#failingSinceMs ??= nowMs;
    if (nowMs - this.#failingSinceMs < rebootstrapTriggerMs) return;
    this.#failingSinceMs = undefined;
    onRebootstrap();
  }

  /** A single timer compares ages when it fires, so that responses need not restart it. */
  #watchAge(): void {
    if (this.#ageTimer !== undefined || this.#isClosed) return;
    const { platform, cache, maxAgeMs } = this.#options;
    this.#ageTimer = platform.clock.setTimer(maxAgeMs, () => {
      this.#ageTimer = undefined;
      this.#sinceDropMs += maxAgeMs;
      if (this.#sinceDropMs >= TOPIC_IDLE_MS) {
        this.#sinceDropMs = 0;
        cache.dropUnused();
      }
      this.soon();
      this.#watchAge();
    });
  }
}
