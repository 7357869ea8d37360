import { applyChanges } from "../../apply/apply-changes.ts";
import type { Change } from "../../apply/change.ts";
import { checkChanges } from "../../apply/check-changes.ts";
import { observe } from "../../apply/observe.ts";
import { planChanges } from "../../apply/plan.ts";
import type { Kafka } from "../../client/kafka.ts";
import { messageOf, MoldauError } from "../../core/errors.ts";
import type { Logger } from "../../logging/logger.ts";
import { sleep } from "../../platform/waiting.ts";
import type { RegistryClient } from "../../schemas/registry-client.ts";
import { aclDigest, appliedAcls, rememberAcls } from "./applied-acls.ts";
import { awaitBrokers, type BrokersWait } from "./await-brokers.ts";

const RETRY_MS = 250;
/** How often the log says why the start still waits. */
const NOTICE_MS = 5000;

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

/**
 * Creates the declared topics, schemas and ACLs that are missing, and logs other differences. Several nodes may do
 * this at once. Transient errors are retried until the signal is aborted; then the promise resolves.
 *
 * @throws MoldauError APPLY_FAILED if the cluster refuses something, TOO_FEW_BROKERS
 */
export async function createMissing(options: CreateMissingOptions): Promise<void> {
  const { clock, logger, signal } = options;
  let noticeMs = clock.monotonicMs() + NOTICE_MS;
  const onWait = (cause: string): void => {
    const reason = `the node is waiting to apply its declarations: ${cause}`;
    options.onWait(reason);
    if (clock.monotonicMs() < noticeMs) return;
    noticeMs = clock.monotonicMs() + NOTICE_MS;
    logger.warn(reason);
  };
  await awaitBrokers({ ...options, onWait });
  while (!signal.aborted) {
    try {
      return await connectAndCreate(options);
    } catch (thrown) {
      if (signal.aborted) return;
      if (!isTransient(thrown)) throw failureOf(thrown);
      onWait(messageOf(thrown));
      await sleep(clock, RETRY_MS, signal);
    }
  }
}

async function connectAndCreate(options: CreateMissingOptions): Promise<void> {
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
  { kafka, registry }: OpenTarget,
  { node, declaration, logger }: CreateMissingOptions,
): Promise<void> {
  const target = { cluster: kafka.cluster, registry };
  // Read first: another node stores a digest only after it has created the ACL, so the observation has that ACL.
  const applied = appliedAcls(node.broker.image);
  const changes = planChanges(declaration, await observe(target, declaration)).filter(
    ({ isUnchanged }) => !isUnchanged,
  );
  const isToCreate = (change: Change): boolean =>
    change.action === "create" && !(change.kind === "acl" && applied.has(aclDigest(change.acl)));
  const missing = await checkChanges(target, changes.filter(isToCreate));
  for (const change of missing) {
    if (change.refusal !== undefined) throw new ChangeFailed(change, change.refusal);
  }
  const outcomes = await applyChanges(target, missing);
  let failure: ChangeFailed | undefined;
  for (const [index, change] of missing.entries()) {
    const { error, unchanged } = outcomes[index] ?? {};
    if (error !== undefined) failure ??= new ChangeFailed(change, error);
    else if (unchanged !== true) logger.info(`${change.where}: created ${describe(change)}`);
  }
  if (failure !== undefined) throw failure;
  const digests = declaration.principals.flatMap(({ acls }) => acls.map(aclDigest));
  await rememberAcls(
    kafka.admin,
    digests.filter((digest) => !applied.has(digest)),
  );
  for (const change of changes) if (!isToCreate(change)) logDifference(change, logger);
}

const KIND_NAMES: Readonly<Record<Change["kind"], string>> = {
  topic: "the topic",
  compatibility: "the compatibility level of",
  schema: "the schema of",
  acl: "the ACL",
};

function describe({ kind, name }: Change): string {
  return `${KIND_NAMES[kind]} ${name}`;
}

function logDifference(change: Change, logger: Logger): void {
  const subject = `${change.where}: ${describe(change)}`;
  if (change.kind === "acl") {
    logger.warn(`${subject} was deleted after an earlier start, so it is not created again`, {
      remedy: "Remove it from the file, or create it with moldau apply.",
    });
    return;
  }
  const differences = change.differences.map(
    ({ field, before, after }) => `${field} is ${before ?? "not set"}, declared ${after ?? "null"}`,
  );
  logger.warn(`${subject} differs, and a start does not change it: ${differences.join("; ")}`, {
    remedy: change.refusal?.remedy ?? "Change it with moldau apply, or correct the declaration.",
  });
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
