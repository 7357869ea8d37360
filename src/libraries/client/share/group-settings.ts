import { messageOf } from "../../../common/core/errors.ts";
import { configEntryOf, resourceTypes } from "../calls/config-values.ts";
import { alterConfigs, describeConfigsCall } from "../calls/configs.ts";
import { valuesOf } from "../calls/outcome.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { AuthorizationError, clientError, kafkaError, throwOnError } from "../errors/errors.ts";
import type { ResolvedShareOptions, ShareStartPlace } from "./share-options.ts";

const START = "share.auto.offset.reset";
const ISOLATION = "share.isolation.level";
const DELIVERY_LIMIT = "share.delivery.count.limit";
const WINDOW = "share.partition.max.record.locks";
/** A rerun gets as much time and as many deliveries as any other job. */
const OF_RERUNS = ["share.record.lock.duration.ms", DELIVERY_LIMIT];
/** How long a change of a setting usually needs at most to reach a broker. */
const SPREAD_MS = 250;
/** How long one broker may take to show the settings. */
const BROKER_MS_MAX = 2_000;
/** The restart of a broker delays a member for less than this. */
const WARN_AFTER_MS = 10_000;
/** How often a member checks whether a setting has been deleted. */
const CHECK_EVERY_MS = 30_000;

/**
 * **A new group runs the jobs that wait, and no job of an aborted transaction.** Only the leader can see to either, and by default it
 * does neither. So a member gives its group both settings unless an operator has chosen a value, and fails if it may not.
 */
export class GroupSettings {
  /** After this many deliveries the broker drops a job. Older brokers do not show it, and this is their default. */
  deliveryLimit = 5;
  /** How many offsets a partition delivers from its oldest unfinished job on. The same holds for its default. */
  window = 2_000;
  readonly #cluster: Cluster;
  readonly #group: string;
  readonly #signal: AbortSignal;
  readonly #start: string;
  /** Whether the program has chosen the start, which then replaces the operator's value. */
  readonly #hasFrom: boolean;
  /** For a rerun group, the settings of its share group. No request may be skipped, so no value of an operator counts. */
  readonly #owner: GroupSettings | undefined;
  readonly #ofReruns: Record<string, string> = {};
  /** The brokers that have shown the settings. */
  readonly #informed = new Set<number>();
  #checkedMs: number | undefined;

  constructor(
    cluster: Cluster,
    { group, from }: ResolvedShareOptions,
    signal: AbortSignal,
    owner?: GroupSettings,
  ) {
    this.#cluster = cluster;
    this.#group = group;
    this.#signal = signal;
    this.#owner = owner;
    this.#start = startValueOf(from ?? "earliest");
    this.#hasFrom = from !== undefined;
  }

  get #wanted(): Readonly<Record<string, string>> {
    const copied = this.#owner && this.#owner.#ofReruns;
    return { [START]: this.#start, [ISOLATION]: "read_committed", ...copied };
  }

  /** Runs before the member joins. Waits through outages. */
  async prepare(): Promise<void> {
    const [cluster, group, signal] = [this.#cluster, this.#group, this.#signal];
    const deadline = cluster.deadline({ timeoutMs: Infinity, signal });
    const { clock } = cluster.platform;
    let warnAtMs = clock.monotonicMs() + WARN_AFTER_MS;
    this.#informed.clear();
    const choose = async (): Promise<void> => {
      if ((await this.#missingAt(undefined)).length === 0) return;
      // Kafka cannot set a value only if there is none, and a choice of the operator may be on its way.
      await deadline.wait(SPREAD_MS);
      const missing = await this.#missingEverywhere();
      if (missing.length === 0) return;
      const changes = Object.fromEntries(missing.map((name) => [name, this.#wanted[name]!]));
      const resource = { type: "group", name: group } as const;
      valuesOf(await alterConfigs(cluster, [{ resource, changes }], { signal }));
      cluster.logger.info("a member has changed settings of its group", { group, ...changes });
    };
    const warn = (thrown: unknown): void => {
      if (clock.monotonicMs() < warnAtMs) return;
      warnAtMs = Infinity;
      const fields = { group, reason: messageOf(thrown) };
      cluster.logger.warn("a member waits until it can read or set its group's settings", fields);
    };
    await deadline.retry(choose, warn).catch((thrown: unknown) => {
      throw thrown instanceof AuthorizationError ? this.#denial(thrown) : thrown;
    });
  }

  /** Whether records may be requested from this broker without {@link confirmAt}. */
  isSettledAt(nodeId: number): boolean {
    if (!this.#informed.has(nodeId)) return false;
    const nowMs = this.#cluster.platform.clock.monotonicMs();
    if (nowMs - (this.#checkedMs ??= nowMs) < CHECK_EVERY_MS) return true;
    this.#checkedMs = Infinity;
    void this.#missingAt(nodeId)
      .then((missing) => missing.some((name) => name !== START) && this.#informed.clear())
      .catch(() => undefined)
      .then(() => (this.#checkedMs = nowMs));
    return true;
  }

  /** Waits until a broker knows the settings. Rejects with a retriable error if that takes long. */
  async confirmAt(nodeId: number): Promise<void> {
    const deadline = this.#cluster.deadline({ timeoutMs: BROKER_MS_MAX, signal: this.#signal });
    while (deadline.remainingMs() > 0) {
      if ((await this.#missingAt(nodeId)).length === 0) return;
      await deadline.wait(SPREAD_MS);
    }
    // Another client may have changed a setting since.
    await this.prepare();
    throw clientError("TIMED_OUT", `broker ${nodeId} does not know the group's settings yet`);
  }

  /** Asks all brokers, because one may lag behind. */
  async #missingEverywhere(): Promise<string[]> {
    const missing = await this.#missingAt(undefined);
    const answers = await Promise.all(
      [...this.#cluster.brokers.keys()].map((nodeId) =>
        this.#missingAt(nodeId, BROKER_MS_MAX).catch(() => missing),
      ),
    );
    return missing.filter((name) => answers.every((answer) => answer.includes(name)));
  }

  /** The settings that one broker, or any, lacks. Makes one attempt, so that the caller can turn to another leader. */
  async #missingAt(nodeId: number | undefined, timeoutMs?: number): Promise<string[]> {
    const [cluster, group, signal] = [this.#cluster, this.#group, this.#signal];
    const deadline = cluster.deadline({ timeoutMs, signal });
    const connection = await (nodeId === undefined
      ? cluster.anyConnection(deadline)
      : cluster.connectionTo(nodeId, deadline));
    const resource = { resourceType: resourceTypes.codeOf("group"), resourceName: group };
    const configurationKeys = [START, ISOLATION, WINDOW, ...OF_RERUNS];
    const body = { resources: [{ ...resource, configurationKeys }] };
    // A short timeout of the request itself would close a connection that others share.
    const bounds = cluster.anyBrokerBounds(cluster.deadline({ signal }));
    const answer = await deadline.within(connection.request(describeConfigsCall, body, bounds));
    for (const { errorCode, errorMessage } of answer.results)
      throwOnError(errorCode, { api: "DescribeConfigs", group }, errorMessage);
    const entries = new Map(
      answer.results[0]?.configs.map((one) => [one.name, configEntryOf(one)]),
    );
    this.deliveryLimit = Number(entries.get(DELIVERY_LIMIT)?.value ?? this.deliveryLimit);
    this.window = Number(entries.get(WINDOW)?.value ?? this.window);
    for (const { name, value } of entries.values())
      if (OF_RERUNS.includes(name) && value !== null) this.#ofReruns[name] = value;
    const missing = Object.keys(this.#wanted).filter((name) => {
      const entry = entries.get(name);
      if (entry === undefined) throw clientError("UNSUPPORTED_API", `the broker has no ${name}`);
      if (entry.value === this.#wanted[name]) return false;
      return (
        entry.source === "default" || this.#owner !== undefined || (name === START && this.#hasFrom)
      );
    });
    if (missing.length === 0 && nodeId !== undefined) this.#informed.add(nodeId);
    return missing;
  }

  #denial(cause: AuthorizationError): Error {
    const group = this.#group;
    const { code, errorCode } = cause;
    return kafkaError(
      `a member of the group ${group} lacks the permission to read or set ${START} and ${ISOLATION}, so it could skip waiting jobs or run aborted ones`,
      { code, errorCode, context: { group }, cause },
    );
  }
}

function startValueOf(from: ShareStartPlace): string {
  return typeof from === "string" ? from : `by_duration:PT${Math.ceil(from.durationMs / 1000)}S`;
}
