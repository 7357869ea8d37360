import { messageOf } from "../../../common/core/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { Cluster, TopicMetadata } from "../cluster/cluster.ts";
import type { TopicSelection } from "./topic-selection.ts";

/** How long a topic that was just created may be unknown to a broker. */
export const TOPIC_APPEARS_MS = 1_000;

/** Warns in the background of each topic that a member of a group waits for, because its name may be misspelt. */
export function warnOfMissingTopics(
  cluster: Cluster,
  selection: TopicSelection,
  signal: AbortSignal,
): void {
  const { logger } = cluster;
  const { names } = selection;
  if (names === undefined) return;
  const call = { timeoutMs: Infinity, signal };
  const check = async (): Promise<void> => {
    const missing = missingNames(await cluster.metadataOf(names, call));
    if (missing.length === 0) return;
    await cluster.deadline(call).wait(TOPIC_APPEARS_MS);
    for (const topic of missingNames(await cluster.metadataOf(missing, call))) {
      const remedy = selection.remedyForMissing(topic);
      logger.warn("the topic does not exist yet; it is read once it is created", { topic, remedy });
    }
  };
  check().catch((thrown: unknown) => {
    logger.debug("looking up topics failed", { reason: messageOf(thrown) });
  });
}

function missingNames(topics: readonly TopicMetadata[]): string[] {
  return topics.flatMap(({ name, errorCode }) =>
    errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && name !== null ? name : [],
  );
}

interface PatternReader {
  readonly cluster: Cluster;
  readonly options: { readonly group: string | undefined };
  readonly selection: TopicSelection;
  readonly deadLetter: string | undefined;
  readonly closing: AbortSignal;
}

/** The same for the pattern of a worker. Its dead letter topic is no match. Never rejects. */
export async function warnIfNothingMatches(core: PatternReader): Promise<void> {
  const { cluster, options, selection, deadLetter, closing: signal } = core;
  if (selection.names !== undefined) return;
  const topics = await cluster.metadataOf(null, { signal }).catch(() => undefined);
  const hasMatch = topics?.some(
    ({ name, isInternal }) =>
      name !== null && name !== deadLetter && selection.includes(name, isInternal),
  );
  if (hasMatch !== false) return;
  cluster.logger.warn("no topic matches the pattern of a worker, so it waits for one", {
    group: options.group,
    remedy: "Check the pattern, and that the user may read the topics.",
  });
}
