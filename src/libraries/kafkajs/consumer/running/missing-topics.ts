import { brokerError, isRetriableError } from "../../../client/errors/errors.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { retrying } from "../../connection/retry.ts";
import type { RunContext } from "./run-context.ts";

/**
 * Notices that subscribed topics were deleted. As kafkajs does, it creates them again if that is allowed, and crashes
 * the consumer if they are still missing after the retries.
 */
export class MissingTopics {
  readonly #run: RunContext;
  readonly #topics: ReadonlySet<string>;
  readonly #createsTopics: boolean;
  #isChecking = false;

  constructor(run: RunContext, topics: ReadonlySet<string>, createsTopics: boolean) {
    this.#run = run;
    this.#topics = topics;
    this.#createsTopics = createsTopics;
  }

  /** Sends no request as long as the client has the metadata of all topics. */
  check(): void {
    const { core, controls } = this.#run;
    if (this.#isChecking || !controls.isRunning) return;
    const unknown = [...this.#topics].filter((topic) => !core.cluster.knownTopic(topic));
    if (unknown.length === 0) return;
    this.#isChecking = true;
    void this.#restore(unknown)
      .catch((thrown: unknown) => core.fail(thrown))
      .finally(() => (this.#isChecking = false));
  }

  async #restore(unknown: readonly string[]): Promise<void> {
    const { owner, core, logger, member } = this.#run;
    const topics = await this.#missing(unknown, false);
    if (topics.length === 0) return;
    const message = this.#createsTopics
      ? "Subscribed topics no longer exist, so the consumer asks the broker to create them"
      : "Subscribed topics no longer exist";
    logger.error(message, { groupId: member.metadata.group, topics });
    const options = { retry: owner.retry, platform: core.cluster.platform, signal: core.closing };
    await retrying(options, async () => {
      const [topic] = await this.#missing(topics, this.#createsTopics);
      if (topic !== undefined) throw brokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, { topic });
    });
  }

  /** The topics that a broker reports as missing. In an outage there are none, and a later check asks again. */
  async #missing(topics: readonly string[], create: boolean): Promise<string[]> {
    const { cluster, closing } = this.#run.core;
    try {
      const found = await cluster.metadataOf(topics, { signal: closing, create });
      return found.flatMap(({ name, errorCode }) => {
        if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
          throw brokerError(errorCode, { topic: name ?? "" });
        return errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION ? (name ?? []) : [];
      });
    } catch (thrown) {
      if (isRetriableError(thrown)) return [];
      throw thrown;
    }
  }
}
