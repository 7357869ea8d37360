/** Keeps producers from a topic while it is saved and replaced, so that no acknowledged record is lost. */
import { MoldauError } from "../../../common/core/errors.ts";
import { SEAL_MS, SEAL_NOTE } from "../../../common/core/restored-topic.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import type { Timer } from "../../../common/platform/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import type { BucketReport } from "../../../common/protocol/bucket-report.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { alterConfigs } from "../../../libraries/client/calls/configs.ts";
import { only } from "../../../libraries/client/calls/outcome.ts";
import type { ValidateOption } from "../../../libraries/client/calls/topics.ts";

const RENEWAL_MS = SEAL_MS / 4;
const CHECK_MS = 100;
const CHECKS_MAX = 30;
const ATTEMPTS_MAX = 5;
/** Longer than the usual backoff of producers. */
const BREAK_MS = 1500;

interface SealedTopic {
  readonly name: string;
  readonly topicId: Uuid;
}

export type AskBrokers = () => Promise<readonly { readonly bucket: BucketReport | undefined }[]>;

/** Seals a topic, or lifts its seal if the id is null. */
export async function changeSeal(
  cluster: Cluster,
  { name, topicId }: { readonly name: string; readonly topicId: Uuid | null },
  options: ValidateOption = {},
): Promise<void> {
  const changes = { [SEAL_NOTE]: topicId };
  only(await alterConfigs(cluster, [{ resource: { type: "topic", name }, changes }], options));
}

/** If the process exits, the controller lifts the seal after {@link SEAL_MS}. */
export class TopicSeal {
  readonly #cluster: Cluster;
  readonly #topic: SealedTopic;
  #timer: Timer | undefined;
  #renewal: Promise<void> | undefined;

  constructor(cluster: Cluster, topic: SealedTopic) {
    this.#cluster = cluster;
    this.#topic = topic;
  }

  /** Seals the topic, and resolves with the seal's token once all its records are replicated and committed. */
  async acquire(askBrokers: AskBrokers): Promise<number> {
    const { clock } = this.#cluster.platform;
    const { name } = this.#topic;
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      await changeSeal(this.#cluster, this.#topic);
      this.#renewLater();
      for (let check = 0; check < CHECKS_MAX; check++) {
        const token = settledToken(
          name,
          (await askBrokers()).map(({ bucket }) => bucket),
        );
        if (token !== undefined) return token;
        await sleep(clock, CHECK_MS);
      }
      // An open transaction may have to write to a further partition before it can end.
      await this.release();
      await sleep(clock, BREAK_MS);
    }
    throw new MoldauError(`${name} cannot be saved whole, so it is not replaced`, {
      code: "TOPIC_RESTORE_REFUSED",
      remedy: `End its open transactions, and repeat the command. Also check "moldau cluster health", and that all brokers run this version of Moldau.`,
    });
  }

  /** Never fails, because the seal also ends by itself. */
  async release(): Promise<void> {
    this.#timer?.cancel();
    await this.#renewal;
    await changeSeal(this.#cluster, { ...this.#topic, topicId: null }).catch(() => undefined);
  }

  #renewLater(): void {
    this.#timer = this.#cluster.platform.clock.setTimer(RENEWAL_MS, () => {
      // If the seal has lapsed, it gets another token, and the controller refuses the replacement.
      this.#renewal = changeSeal(this.#cluster, this.#topic).catch(() => undefined);
      this.#renewLater();
    });
  }
}

/** Every broker must report the seal, because an older version would accept records as a leader. */
function settledToken(
  name: string,
  reports: readonly (BucketReport | undefined)[],
): number | undefined {
  const topics = reports.map((report) =>
    report?.restore.noted.find((topic) => topic.name === name),
  );
  const token = topics[0]?.sealToken;
  const settled = new Set(topics.flatMap((topic) => topic?.settledPartitions ?? []));
  const isSettled = topics.every(
    (topic) => topic?.partitions === settled.size && topic.sealToken === token,
  );
  return isSettled ? token : undefined;
}
