import { text, unchecked, whole } from "../options/kinds.ts";
import { unionOf } from "../options/options.ts";
import { pbkdf2Sync } from "node:crypto";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
} from "../../../common/protocol/messages/alter-user-scram-credentials.ts";
import {
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
  type DescribeUserScramCredentialsResponse,
} from "../../../common/protocol/messages/describe-user-scram-credentials.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { brokerError } from "../errors/errors.ts";
import type { Outcome } from "./outcome.ts";
import { askAny, byController, errorCheck } from "./requests/routes.ts";
import { resultOf } from "./requests/settle.ts";
import { enumeration, type NameOf } from "./names/enumeration.ts";

const describeScramCall = apiCall(
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
);
const alterScramCall = apiCall(alterUserScramCredentialsRequest, alterUserScramCredentialsResponse);

const mechanisms = enumeration([
  ["SCRAM-SHA-256", 1],
  ["SCRAM-SHA-512", 2],
]);
const hashes = {
  "SCRAM-SHA-256": { name: "sha256", bytes: 32 },
  "SCRAM-SHA-512": { name: "sha512", bytes: 64 },
} as const;
/** Kafka accepts 4096 to 16384. */
const SCRAM_ITERATIONS_DEFAULT = 4_096;
const SALT_BYTES = 24;

/** Mechanisms of SCRAM that Kafka has. */
export type ScramMechanism = NameOf<typeof mechanisms>;

/** A credential of a user. Brokers do not send the password or its hash. */
export interface ScramCredential {
  readonly mechanism: ScramMechanism | "unknown";
  readonly iterations: number;
}

/** A new password of a user, or its deletion. */
export type ScramAlteration = ScramUpsertion | ScramDeletion;

export const scramAlteration = unionOf<ScramAlteration>({
  user: text().required(),
  mechanism: text().required(),
  password: unchecked("a string, bytes or null"),
  iterations: whole(),
  salt: unchecked("bytes"),
});

/** A new password of a user, which replaces the old one. */
export interface ScramUpsertion {
  readonly user: string;
  readonly mechanism: ScramMechanism;
  readonly password: string | Uint8Array;
  /** The number of iterations, from 4096 to 16384. Default 4096. */
  readonly iterations?: number | undefined;
  /** The salt. Default: random. */
  readonly salt?: Uint8Array | undefined;
}

/** Deletes a password. */
export interface ScramDeletion {
  readonly user: string;
  readonly mechanism: ScramMechanism;
  readonly password: null;
}

/**
 * The SCRAM credentials of users (KIP-554), by default of all; one outcome for each. A user without any has the error
 * `RESOURCE_NOT_FOUND`.
 */
export async function describeUserScramCredentials(
  cluster: Cluster,
  users: readonly string[] | null = null,
  options: CallOptions = {},
): Promise<readonly Outcome<readonly ScramCredential[]>[]> {
  const deadline = cluster.deadline(options);
  const body = { users: users?.map((name) => ({ name })) ?? null };
  const check = errorCheck({ api: "DescribeUserScramCredentials" });
  const response = await askAny(cluster, describeScramCall, body, deadline, check);
  const outcomes = new Map(response.results.map((result) => [result.user, outcomeOf(result)]));
  const names = users ?? [...outcomes.keys()].sort();
  return names.flatMap((name) => outcomes.get(name) ?? []);
}

type DescribedUser = ElementOf<DescribeUserScramCredentialsResponse["results"]>;

function outcomeOf(result: DescribedUser): Outcome<readonly ScramCredential[]> {
  const { user: name, errorCode, errorMessage, credentialInfos } = result;
  if (errorCode !== ErrorCode.NONE) {
    const context = { api: "DescribeUserScramCredentials" };
    return { name, value: undefined, error: brokerError(errorCode, context, errorMessage) };
  }
  const value = credentialInfos.map(({ mechanism, iterations }) => ({
    mechanism: mechanisms.nameOf(mechanism),
    iterations,
  }));
  return { name, value, error: undefined };
}

/**
 * Sets and deletes SCRAM credentials (KIP-554); one outcome for each. The password is not sent, but its salted hash,
 * which is as secret as the password.
 */
export async function alterUserScramCredentials(
  cluster: Cluster,
  alterations: readonly ScramAlteration[],
  options: CallOptions = {},
): Promise<readonly Outcome[]> {
  const deadline = cluster.deadline(options);
  const settled = await byController<ScramAlteration, undefined>({
    cluster,
    items: alterations,
    deadline,
    contextOf: () => ({ api: "AlterUserScramCredentials" }),
    async ask(connection, items, settle) {
      const body = {
        deletions: items.flatMap(({ user: name, mechanism, password }) =>
          password === null ? [{ name, mechanism: mechanisms.codeOf(mechanism) }] : [],
        ),
        upsertions: items.flatMap((item) =>
          item.password === null ? [] : [upsertionOf(item, cluster)],
        ),
      };
      const bounds = cluster.bounds(deadline);
      const { results } = await connection.request(alterScramCall, body, bounds);
      const answers = new Map(results.map((result) => [result.user, result]));
      for (const item of items) settle.answered(item, answers.get(item.user), () => undefined);
    },
  });
  return alterations.map((alteration) => ({
    name: alteration.user,
    ...resultOf(settled, alteration),
  }));
}

function upsertionOf(upsertion: ScramUpsertion, { platform }: Cluster) {
  const { user: name, mechanism, password, iterations = SCRAM_ITERATIONS_DEFAULT } = upsertion;
  const salt = Buffer.from(upsertion.salt ?? platform.random.bytes(SALT_BYTES));
  const code = mechanisms.codeOf(mechanism);
  const { name: hash, bytes } = hashes[mechanism];
  const saltedPassword = pbkdf2Sync(password, salt, iterations, bytes, hash);
  return { name, mechanism: code, iterations, salt, saltedPassword };
}
