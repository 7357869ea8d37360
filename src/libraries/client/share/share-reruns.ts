import { messageOf } from "../../../common/core/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { rerunGroupOf } from "../failures/rerun-group.ts";
import { unreadableTopics } from "../calls/describe-topics.ts";
import { groupLagOf } from "../calls/lag.ts";
import type { Deadline } from "../cluster/deadline.ts";
import { AuthorizationError, brokerError, isKafkaError, kafkaError } from "../errors/errors.ts";
import type { FailedJobs } from "./failed-jobs.ts";
import { RerunReader } from "./rerun-reader.ts";
import type { ShareCore } from "./share-core.ts";
import { CONSUMER_NEEDS } from "../errors/missing-permission.ts";
import { grantRemedy } from "../errors/permissions.ts";

const RESTART_MS = 30_000;
/** How long a member that leaves tries to get past its letters, and how often it asks. */
const SKIP_MS = 3_000;
const ASK_EVERY_MS = 100;

/** Keeps a member in its rerun group. An error there ends no loop, but for a missing permission of a member that needs the reruns. */
export class ShareReruns {
  readonly #consumer: ShareCore;
  readonly #topic: string;
  readonly #failedJobs: FailedJobs;
  readonly #isNeeded: boolean;
  #reader: RerunReader | undefined;
  /** Set between {@link start} and {@link stop}. */
  #running: AbortController | undefined;
  #isDenied = false;

  constructor(
    consumer: ShareCore,
    deadLetter: string,
    failedJobs: FailedJobs,
    { isNeeded = false } = {},
  ) {
    this.#failedJobs = failedJobs;
    this.#isNeeded = isNeeded;
    this.#consumer = consumer;
    this.#topic = deadLetter;
    consumer.onPolled = () => {
      this.#reader?.membership?.polled();
      if (consumer.isWaitedFor) this.#reader?.retry();
    };
  }

  get acquiring(): Promise<void>[] {
    return this.#reader?.acquiring ?? [];
  }

  /** Resolves when the first attempt to join has ended in any way. */
  start(): Promise<void> {
    if (this.#running !== undefined || this.#isDenied || this.#consumer.isEnding)
      return Promise.resolve();
    const { signal } = (this.#running = new AbortController());
    return new Promise((onTried) => void this.#run(signal, onTried));
  }

  /** Skips the letters at the end of the topic, which would count as lag until the next member starts. It ends at the first job. */
  async skipLetters(): Promise<void> {
    const { cluster, options, buffer } = this.#consumer;
    const deadline = cluster.deadline({ timeoutMs: SKIP_MS });
    const groups = [{ group: rerunGroupOf(options.group), type: "Share" }] as const;
    while (this.#running && !this.#isDenied && !buffer.hasUntaken && deadline.remainingMs() > 0) {
      this.#reader?.skipToEnd();
      const call = { timeoutMs: deadline.remainingMs(), withMembers: false };
      const [found] = await groupLagOf(cluster, groups, call).catch(() => []);
      if (found?.value?.lag === 0 && found.value.partitions.length > 0) return;
      await deadline.wait(ASK_EVERY_MS);
    }
  }

  /** Sends the acknowledgements of reruns and leaves the group. The consumer must have released its records. */
  async stop(deadline: Deadline): Promise<void> {
    this.#running?.abort();
    this.#running = undefined;
    await this.#leave(deadline);
  }

  async #run(signal: AbortSignal, onTried: () => void): Promise<void> {
    const { cluster, options } = this.#consumer;
    const { group } = options;
    while (!signal.aborted) {
      const thrown = await this.#read(signal, onTried).catch((error: unknown) => error);
      if (this.#isNeeded && thrown instanceof AuthorizationError) {
        const message = `the worker lacks a permission for the reruns of the group ${group}, where failing jobs wait`;
        const { code, errorCode } = thrown;
        this.#consumer.fail(kafkaError(message, { code, errorCode, cause: thrown }));
        return onTried();
      }
      onTried();
      if (signal.aborted || (isKafkaError(thrown) && thrown.code === "CLOSED")) return;
      this.#isDenied = thrown instanceof AuthorizationError;
      cluster.logger.warn("this worker cannot run dead letters again; its other jobs continue", {
        group,
        reason: messageOf(thrown),
        remedy: this.#isDenied
          ? `Restart it once it has its permissions. ${grantRemedy(this.#consumer.permissions)}`
          : `It tries again in ${RESTART_MS / 1_000} seconds.`,
      });
      await this.#leave(cluster.deadline());
      if (this.#isDenied) return;
      await cluster.deadline({ timeoutMs: Infinity, signal }).wait(RESTART_MS);
    }
  }

  /** Settles with the error that ends the reading. */
  async #read(signal: AbortSignal, onJoined: () => void): Promise<unknown> {
    const deadline = this.#consumer.cluster.deadline({ timeoutMs: Infinity, signal });
    await deadline.retry(() => this.#checkTopic());
    deadline.check();
    const reader = new RerunReader(this.#consumer, this.#topic, this.#failedJobs);
    this.#reader = reader;
    await reader.join();
    onJoined();
    return await deadline.within(reader.failure.promise);
  }

  async #checkTopic(): Promise<void> {
    const topic = this.#topic;
    // A worker that may not read the topic would leave a group behind whose lag only grows.
    if ((await unreadableTopics(this.#consumer.cluster, [topic])).length > 0)
      throw brokerError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, { topic, needs: CONSUMER_NEEDS });
  }

  async #leave(deadline: Deadline): Promise<void> {
    const reader = this.#reader;
    if (reader === undefined) return;
    this.#reader = undefined;
    reader.isEnding = true;
    await reader.close(deadline).catch(() => undefined);
  }
}
