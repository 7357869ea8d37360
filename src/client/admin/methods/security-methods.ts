import type { CallOptions, Cluster } from "../../cluster/cluster.ts";
import {
  type AclBinding,
  type AclFilter,
  createAcls,
  deleteAcls,
  describeAcls,
  type NewAcl,
} from "../acls.ts";
import {
  createDelegationToken,
  type CreateDelegationTokenOptions,
  type DelegationToken,
  describeDelegationTokens,
  type DescribeDelegationTokensOptions,
  expireDelegationToken,
  type ExpireDelegationTokenOptions,
  renewDelegationToken,
  type RenewDelegationTokenOptions,
} from "../delegation-tokens.ts";
import type { Outcome } from "../outcome.ts";
import {
  alterClientQuotas,
  type ClientQuotas,
  describeClientQuotas,
  type DescribeClientQuotasOptions,
  type QuotaAlteration,
  type QuotaFilter,
} from "../quotas.ts";
import {
  alterUserScramCredentials,
  describeUserScramCredentials,
  type ScramAlteration,
  type ScramCredential,
} from "../scram-users.ts";
import type { ValidateOption } from "../topics.ts";
import { ClusterMethods } from "./cluster-methods.ts";

/** The methods of `Admin` for ACLs, users, delegation tokens and quotas. */
export abstract class SecurityMethods extends ClusterMethods {
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    super(cluster);
    this.#cluster = cluster;
  }

  /** Lists the ACLs that match a filter, or all ACLs without a filter. Throws `SECURITY_DISABLED` without an authorizer. */
  describeAcls(filter: AclFilter = {}, options: CallOptions = {}): Promise<readonly AclBinding[]> {
    return describeAcls(this.#cluster, filter, options);
  }

  /** Creates ACLs; returns one outcome for each. Creating an existing ACL succeeds. */
  createAcls(acls: readonly NewAcl[], options: CallOptions = {}): Promise<readonly Outcome[]> {
    return createAcls(this.#cluster, acls, options);
  }

  /**
   * Deletes the ACLs that match filters; returns one outcome for each filter, with the result for each ACL.
   */
  deleteAcls(
    filters: readonly AclFilter[],
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly Outcome<AclBinding>[]>[]> {
    return deleteAcls(this.#cluster, filters, options);
  }

  /**
   * Describes the SCRAM credentials of users (KIP-554), by default of all users; returns one outcome for each.
   */
  describeUserScramCredentials(
    users: readonly string[] | null = null,
    options: CallOptions = {},
  ): Promise<readonly Outcome<readonly ScramCredential[]>[]> {
    return describeUserScramCredentials(this.#cluster, users, options);
  }

  /**
   * Sets and deletes SCRAM credentials (KIP-554); returns one outcome for each. Passwords are salted
   * and hashed in this process, which does not send them.
   */
  alterUserScramCredentials(
    alterations: readonly ScramAlteration[],
    options: CallOptions = {},
  ): Promise<readonly Outcome[]> {
    return alterUserScramCredentials(this.#cluster, alterations, options);
  }

  /**
   * Creates a token with which another client can act as its owner (KIP-48). Throws `DELEGATION_TOKEN_AUTH_DISABLED`,
   * or `DELEGATION_TOKEN_REQUEST_NOT_ALLOWED` on a connection that is not authenticated, or is authenticated by a
   * token.
   */
  createDelegationToken(options: CreateDelegationTokenOptions = {}): Promise<DelegationToken> {
    return createDelegationToken(this.#cluster, options);
  }

  /** Extends the lifetime of a token. Returns its expiry time in milliseconds since 1970. */
  renewDelegationToken(hmac: Buffer, options: RenewDelegationTokenOptions = {}): Promise<number> {
    return renewDelegationToken(this.#cluster, hmac, options);
  }

  /** Expires a token, by default at once. Returns its expiry time in milliseconds since 1970. */
  expireDelegationToken(hmac: Buffer, options: ExpireDelegationTokenOptions = {}): Promise<number> {
    return expireDelegationToken(this.#cluster, hmac, options);
  }

  /** Lists the delegation tokens that this client may see. */
  describeDelegationTokens(
    options: DescribeDelegationTokensOptions = {},
  ): Promise<readonly DelegationToken[]> {
    return describeDelegationTokens(this.#cluster, options);
  }

  /** Lists the quotas that match a filter, or all quotas without a filter (KIP-546). */
  describeClientQuotas(
    filter: QuotaFilter = {},
    options: DescribeClientQuotasOptions = {},
  ): Promise<readonly ClientQuotas[]> {
    return describeClientQuotas(this.#cluster, filter, options);
  }

  /** Sets and deletes quotas (KIP-546); returns one outcome for each entity. */
  alterClientQuotas(
    alterations: readonly QuotaAlteration[],
    options: ValidateOption = {},
  ): Promise<readonly Outcome[]> {
    return alterClientQuotas(this.#cluster, alterations, options);
  }
}
