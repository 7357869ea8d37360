import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { asKafkaError } from "../../errors/errors.ts";
import { forgetAfter } from "../coordinator.ts";
import type { MemberWaiters } from "./member-waiters.ts";

/** Sends the request with which a member leaves its group. */
type SendLeave = (deadline: Deadline) => Promise<unknown>;

/** Tells the coordinator that a member leaves. If that fails, the group notices it when the session ends. */
export class Departure {
  readonly #cluster: Cluster;
  readonly #group: string;
  #deadline: Deadline | undefined;
  /** The request of {@link post}: only closing waits for it. */
  #posted: Promise<void> = Promise.resolve();

  constructor(cluster: Cluster, group: string) {
    this.#cluster = cluster;
    this.#group = group;
  }

  /** Calls `begin` and waits until the member has left. Returns false if the deadline comes first. */
  async within(deadline: Deadline, waiters: MemberWaiters, begin: () => void): Promise<boolean> {
    this.#deadline ??= deadline;
    begin();
    try {
      await waiters.untilClosed(deadline);
      await deadline.within(this.#posted);
      return true;
    } catch (thrown) {
      this.#cluster.logger.warn("the coordinator was not notified in time that a member left", {
        group: this.#group,
        reason: asKafkaError(thrown).message,
      });
      return false;
    }
  }

  /** For a member that is closed: retries until the deadline. Never rejects. */
  async send(leave: SendLeave): Promise<void> {
    const deadline = this.#deadline ?? this.#cluster.deadline();
    const group = this.#group;
    try {
      await deadline.retry(
        () => leave(deadline),
        (thrown) => forgetAfter(this.#cluster, group, thrown),
      );
    } catch (thrown) {
      const reason = asKafkaError(thrown).message;
      this.#cluster.logger.debug("the request to leave a group failed", { group, reason });
    }
  }

  /** For a member that leaves for a while: sends the request once, and does not wait. */
  post(leave: SendLeave): void {
    this.#posted = leave(this.#cluster.deadline()).then(
      () => undefined,
      (thrown: unknown) => forgetAfter(this.#cluster, this.#group, thrown),
    );
  }
}
