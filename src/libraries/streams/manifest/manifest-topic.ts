import {
  LAST_RESET_KEY,
  MANIFEST_KEY,
  RESET_KEY,
  resetCommand,
  resettingStepsIn,
} from "../../client/admin/stream-programs/find-programs.ts";
import { latestValues } from "../../client/admin/stream-programs/latest-values.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { only } from "../../client/calls/outcome.ts";
import { KafkaError, kafkaError } from "../../client/errors/errors.ts";
import { WRITE_LARGE_RECORDS } from "../../client/options/topic-limits.ts";
import type { Transaction } from "../../client/producer/transactions/transaction.ts";
import { decodeManifest, encodeManifest, foreignManifest, type Manifest } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { refusal } from "./refusal.ts";

/** An instance that crashes while it writes the manifest blocks the others for this long. */
const TRANSACTION_TIMEOUT_MS = 10_000;
const FENCED = [
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_TXN_STATE",
  "INVALID_PRODUCER_ID_MAPPING",
];

/** Reads the manifest of a program, after all open writes have committed or aborted. */
export async function readManifest({
  kafka,
  plan,
  deadline,
}: Preparation): Promise<Manifest | undefined> {
  const topic = manifestTopicOf(plan.name);
  const endOf = async (readCommitted: boolean): Promise<number> =>
    only(
      await kafka.admin.listOffsets([{ topic, partition: 0, at: "latest" }], {
        ...callOptions(deadline),
        readCommitted,
      }),
    ).offset ?? 0;
  const end = await endOf(false);
  if (end === 0) return undefined;
  for (let pauseMs = 5; (await endOf(true)) < end; pauseMs = Math.min(2 * pauseMs, 500))
    await deadline.wait(pauseMs);
  const values = await latestValues(kafka.cluster, topic, Infinity, callOptions(deadline));
  if (values.has(RESET_KEY)) {
    const remedy = `Wait for it to end. If it was interrupted, run \`${resetCommand(plan.name, resettingStepsIn(values))}\` again with the same options.`;
    throw refusal("PROGRAM_RESET", `a reset of the program "${plan.name}" has not ended`, remedy);
  }
  const value = values.get(MANIFEST_KEY);
  if (value !== undefined) return decodeManifest(plan.name, value);
  if (values.size > 0 && !values.has(LAST_RESET_KEY)) throw foreignManifest(plan.name);
  return undefined;
}

/**
 * Writes the manifest if it follows the stored revision. All writers share one transactional id, so if two
 * have read the same revision, only the later one commits. `verify` runs while readers wait for the
 * transaction: an instance that it does not see in the group will see the new manifest.
 *
 * @throws KafkaError that is retriable, if another instance came first
 */
export async function writeManifest(
  preparation: Preparation,
  manifest: Manifest,
  verify?: (transaction: Transaction) => Promise<unknown>,
): Promise<void> {
  const { kafka, plan, deadline } = preparation;
  const topic = manifestTopicOf(plan.name);
  const producer = kafka.transactionalProducer(topic, {
    ...WRITE_LARGE_RECORDS,
    transactionTimeoutMs: TRANSACTION_TIMEOUT_MS,
  });
  const write = async (): Promise<void> => {
    const transaction = await producer.begin();
    if (((await readManifest(preparation))?.revision ?? 0) !== manifest.revision - 1)
      throw overtaken(plan.name);
    await transaction.send(topic, {
      key: MANIFEST_KEY,
      value: encodeManifest(plan, manifest),
      partition: 0,
    });
    await verify?.(transaction);
    await transaction.commit();
  };
  try {
    await deadline.within(write());
  } catch (error) {
    throw isFenced(error) ? overtaken(plan.name) : error;
  } finally {
    // Closing aborts an open transaction. If that fails, the coordinator does it.
    await producer.close().catch(() => undefined);
  }
}

function isFenced(error: unknown): boolean {
  return error instanceof KafkaError && (FENCED.includes(error.code) || isFenced(error.cause));
}

export function overtaken(program: string): KafkaError {
  return kafkaError(`another instance of "${program}" is writing the manifest`, {
    code: "CONCURRENT_TRANSACTIONS",
    retriable: true,
  });
}
