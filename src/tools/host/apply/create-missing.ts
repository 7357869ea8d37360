import { appliedAcls, rememberAcls } from "../../changes/security/applied-acls.ts";
import { applyChanges } from "../../apply/apply-changes.ts";
import type { Change } from "../../apply/change.ts";
import { checkChanges } from "../../apply/check-changes.ts";
import type { Declaration } from "../../apply/declaration.ts";
import { observe } from "../../apply/observe.ts";
import { planChanges } from "../../apply/plan.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import { messageOf, MoldauError } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { ConfigResourceType } from "../../../server/metadata/image.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import type { RegistryClient } from "../../../common/schemas/registry-client.ts";
import { awaitBrokers, type BrokersWait } from "./await-brokers.ts";
import { describe, findSkips, skipDependents } from "./start-changes.ts";
import { presentDigests } from "../../apply/present-acls.ts";

const RETRY_MS = 250;
/** How often the log says why the start still waits. */
const NOTICE_MS = 5000;
/** In a cluster in use, this limits the wait for brokers, and the retries for each of topics, ACLs and schemas. */
const WAIT_MS_MAX = 30_000;

/** A client of the cluster, and one of its schema registry if the file has schemas. */
export interface OpenTarget {
  readonly kafka: Kafka;
  readonly registry?: RegistryClient | undefined;
  close(): Promise<void>;
}

export interface CreateMissingOptions extends BrokersWait {
  readonly logger: Logger;
  readonly open: () => Promise<OpenTarget>;
}

interface Run extends CreateMissingOptions {
  /** Whether a failure is only logged. */
  readonly startsAnyway: boolean;
}

/**
 * Creates the declared topics, schemas and ACLs that are missing, and logs other differences. Several nodes may do
 * this at once. The promise resolves if the signal is aborted.
 *
 * In a new cluster, transient errors are retried without a limit, and a refusal fails the start. In a cluster in use,
 * a failure is only logged, because otherwise the cluster's state could keep every broker from restarting.
 *
 * @throws MoldauError APPLY_FAILED if a new cluster refuses something, TOO_FEW_BROKERS
 */
export async function createMissing(options: CreateMissingOptions): Promise<void> {
  const { node, clock, declaration, logger } = options;
  warnOfFile(declaration, logger);
  let noticeMs = clock.monotonicMs() + NOTICE_MS;
  const onWait = (cause: string): void => {
    const reason = `the node is waiting to apply its declarations: ${cause}`;
    options.onWait(reason);
    if (clock.monotonicMs() < noticeMs) return;
    noticeMs = clock.monotonicMs() + NOTICE_MS;
    logger.warn(reason);
  };
  const startsAnyway = isInUse(node);
  const run = { ...options, onWait, startsAnyway };
  await awaitBrokers(run, startsAnyway ? WAIT_MS_MAX : undefined);
  if (!startsAnyway) return createWithRetries(run, Infinity);
  for (const part of partsOf(declaration)) {
    try {
      await createWithRetries({ ...run, declaration: part }, clock.monotonicMs() + WAIT_MS_MAX);
    } catch (thrown) {
      if (!(thrown instanceof MoldauError)) throw thrown;
      logger.warn(`${thrown.message}; the node starts anyway`, { remedy: thrown.remedy });
    }
  }
}

/** A cluster that has topics starts whatever its declarations say. */
export function isInUse(node: BrokersWait["node"]): boolean {
  return [...node.broker.image.topicsByName.keys()].some((name) => !name.startsWith("__"));
}

function warnOfFile({ tolerated, principals }: Declaration, logger: Logger): void {
  if (tolerated !== undefined) {
    const message = `${tolerated.message}; the node starts anyway, but moldau apply refuses this file`;
    logger.warn(message, { remedy: tolerated.remedy });
  }
  for (const { warning } of principals) if (warning !== undefined) logger.warn(warning);
}

/** Topics, ACLs and schemas apart, so that a failure with one kind does not keep the others from being created. */
function partsOf({ topics, principals, subjects }: Declaration): Declaration[] {
  const empty = { topics: [], principals: [], subjects: [] };
  return [{ topics }, { principals }, { subjects }]
    .map((part): Declaration => ({ ...empty, ...part }))
    .filter((part) => part.topics.length + part.principals.length + part.subjects.length > 0);
}

async function createWithRetries(run: Run, untilMs: number): Promise<void> {
  const { clock, signal } = run;
  while (!signal.aborted) {
    try {
      return await connectAndCreate(run);
    } catch (thrown) {
      if (signal.aborted) return;
      if (!isTransient(thrown) || clock.monotonicMs() >= untilMs) throw failureOf(thrown);
      run.onWait(messageOf(thrown));
      await sleep(clock, RETRY_MS, signal);
    }
  }
}

async function connectAndCreate(options: Run): Promise<void> {
  const { signal } = options;
  const target = await options.open();
  // This fails the requests that are under way.
  const abort = (): void => target.kafka.cluster.close();
  signal.addEventListener("abort", abort);
  try {
    if (!signal.aborted) await create(target, options);
  } finally {
    signal.removeEventListener("abort", abort);
    await target.close();
  }
}

async function create(
  { kafka: { cluster }, registry }: OpenTarget,
  { node, declaration, logger, startsAnyway }: Run,
): Promise<void> {
  const target = { cluster, registry };
  // Read first: another node stores a digest only after it has created the ACL, so the observation has that ACL.
  const applied = appliedAcls(node.broker.image.configsOf(ConfigResourceType.BROKER, ""));
  const plan = planChanges(declaration, await observe(target, declaration));
  const changes = plan.filter(({ isUnchanged }) => !isUnchanged);
  const skips = await findSkips(changes, applied, registry);
  const wanted = changes.filter((change) => !skips.has(change));
  const checked = await checkChanges(target, wanted);
  for (const [index, change] of wanted.entries()) {
    const refusal = checked[index]?.refusal;
    if (refusal === undefined) continue;
    if (!startsAnyway) throw new ChangeFailed(change, refusal);
    const reason = `is not created, and the node starts anyway: ${refusal.message}`;
    skips.set(change, { reason, remedy: refusal.remedy ?? "Correct the declaration." });
  }
  skipDependents(changes, skips);
  const missing = changes.filter((change) => !skips.has(change));
  const results = await applyChanges(target, missing);
  const outcomes = new Map(missing.map((change, index) => [change, results[index]]));
  let failure: ChangeFailed | undefined;
  for (const [change, { error, unchanged } = {}] of outcomes) {
    if (error !== undefined) failure ??= new ChangeFailed(change, error);
    else if (unchanged !== true) logger.info(`${change.where}: created ${describe(change)}`);
  }
  const unrecorded = presentDigests(plan, outcomes).filter((digest) => !applied.has(digest));
  await rememberAcls(cluster, unrecorded);
  if (failure !== undefined) throw failure;
  for (const [change, { reason, remedy }] of skips)
    logger.warn(`${change.where}: ${describe(change)} ${reason}`, { remedy });
}

const REFUSAL_CODES: ReadonlySet<string> = new Set(["CHANGE_REFUSED", "INVALID_DECLARATION"]);

class ChangeFailed extends MoldauError {
  constructor(change: Change, cause: unknown) {
    // A refusal names its place and its subject already.
    const isRefusal = cause instanceof MoldauError && REFUSAL_CODES.has(cause.code);
    const subject = isRefusal ? "" : `${change.where}: cannot create ${describe(change)}: `;
    super(`${subject}${messageOf(cause)}`, {
      code: "APPLY_FAILED",
      remedy: remedyFor(cause),
      cause,
    });
  }
}

/** After TOPIC_ALREADY_EXISTS, the next plan has the topic that another node or a client has created. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  "TIMED_OUT",
  "BROKER_NOT_AVAILABLE",
  "TOPIC_ALREADY_EXISTS",
]);

function isTransient(thrown: unknown): boolean {
  if (!(thrown instanceof MoldauError)) return false;
  return thrown.retriable || TRANSIENT_CODES.has(thrown.code) || isTransient(thrown.cause);
}

function failureOf(thrown: unknown): unknown {
  if (thrown instanceof ChangeFailed || !(thrown instanceof MoldauError)) return thrown;
  return new MoldauError(`the declarations cannot be applied: ${thrown.message}`, {
    code: "APPLY_FAILED",
    remedy: remedyFor(thrown),
    cause: thrown,
  });
}

function remedyFor(cause: unknown): string {
  const code = cause instanceof MoldauError ? cause.code : "";
  const otherwise = "or start without the declarations and run moldau apply";
  if (code.endsWith("AUTHORIZATION_FAILED")) {
    return `Add the user with which the brokers connect to each other to super.users, ${otherwise}.`;
  }
  if (/^(?:SASL|TLS|BOOTSTRAP)_/.test(code)) {
    return `Correct the login and the certificates of the listener between brokers, ${otherwise}.`;
  }
  return `Correct the declaration, ${otherwise}.`;
}
