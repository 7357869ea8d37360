import {
  createDelegationToken,
  describeDelegationTokens,
  expireDelegationToken,
  renewDelegationToken,
  type DelegationToken,
} from "../../../client/admin/delegation-tokens.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { printItems } from "../../output/listing.ts";
import { notFound } from "../../parsing/name-patterns.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { tokenCreate, tokenDelete, tokenList, tokenRenew } from "../../specs/security.ts";
import type { TokenRow } from "../../shapes/security.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { difference, type Change, type Outcome } from "../../../changes/plan.ts";

/** A principal; names without a type are users. */
function principalOf(text: string): string {
  return text.includes(":") ? text : `User:${text}`;
}

function timeText(timestampMs: number): string {
  return new Date(timestampMs).toISOString();
}

/** `moldau token list`. */
export function runList(
  terminal: Terminal,
  owners: readonly string[],
  options: Options<typeof tokenList>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const wanted = owners.length === 0 ? {} : { owners: owners.map(principalOf) };
    const items = (await describeDelegationTokens(cluster, wanted)).map(rowOf);
    await printItems<TokenRow>(terminal, options, {
      items,
      id: ({ id }) => id,
      empty: "There are no delegation tokens. Create one with: moldau token create",
      columns: [
        { title: "id", of: ({ id }) => id },
        { title: "owner", of: ({ owner }) => owner },
        { title: "renewers", of: ({ renewers }) => renewers.join(", ") },
        { title: "expires", of: ({ expires }) => expires },
        { title: "latest end", field: "latestEnd", of: ({ latestEnd }) => latestEnd },
      ],
    });
    return ExitCode.ok;
  });
}

/** Without the password. */
function rowOf({
  tokenId,
  owner,
  renewers,
  expiryTimestamp,
  maxTimestamp,
}: DelegationToken): TokenRow {
  const expires = timeText(expiryTimestamp);
  return {
    id: tokenId,
    owner,
    renewers: [...renewers],
    expires,
    latestEnd: timeText(maxTimestamp),
  };
}

/** `moldau token create`. */
export function runCreate(
  terminal: Terminal,
  _words: readonly string[],
  options: Options<typeof tokenCreate>,
): Promise<ExitCode> {
  const owner = options.owner;
  const renewers = options.renewer.map(principalOf);
  const maxLifetimeMs = options.lifetime;
  return withCluster(terminal, options, (cluster) =>
    carryOut(terminal, options, {
      changes: [
        {
          kind: "token",
          name: owner === undefined ? "yourself" : principalOf(owner),
          action: "create",
          differences: renewers.length === 0 ? [] : [difference("renewers", null, renewers.join())],
        },
      ],
      apply: async () => {
        const token = await createDelegationToken(cluster, {
          renewers,
          ...(owner === undefined ? {} : { owner: principalOf(owner) }),
          ...(maxLifetimeMs === undefined ? {} : { maxLifetimeMs }),
        });
        return [{ differences: secretsOf(token) }];
      },
    }),
  );
}

/** What a program needs to log in. The password is shown only here. */
function secretsOf({ tokenId, hmac, expiryTimestamp }: DelegationToken) {
  return [
    difference("id", null, tokenId),
    difference("password", null, hmac.toString("base64")),
    difference("expires", null, timeText(expiryTimestamp)),
  ];
}

interface TokenChange extends Change {
  readonly token: DelegationToken;
}

async function tokensNamed(cluster: Cluster, ids: readonly string[]): Promise<DelegationToken[]> {
  const all = await describeDelegationTokens(cluster);
  return ids.map((id) => {
    const token = all.find(({ tokenId }) => tokenId === id);
    if (token !== undefined) return token;
    throw notFound(
      "token",
      id,
      all.map(({ tokenId }) => tokenId),
    );
  });
}

/** `moldau token renew`. */
export function runRenew(
  terminal: Terminal,
  ids: readonly string[],
  options: Options<typeof tokenRenew>,
): Promise<ExitCode> {
  const renewPeriodMs = options.for;
  return withCluster(terminal, options, async (cluster) => {
    const changes = (await tokensNamed(cluster, ids)).map((token): TokenChange => {
      return { kind: "token", name: token.tokenId, action: "alter", differences: [], token };
    });
    return carryOut(terminal, options, {
      changes,
      apply: (open) =>
        each(open, async ({ token }) => {
          const period = renewPeriodMs === undefined ? {} : { renewPeriodMs };
          const end = await renewDelegationToken(cluster, token.hmac, period);
          const before = timeText(token.expiryTimestamp);
          return { differences: [difference("expires", before, timeText(end))] };
        }),
    });
  });
}

/** `moldau token delete`. */
export function runDelete(
  terminal: Terminal,
  ids: readonly string[],
  options: Options<typeof tokenDelete>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const changes = (await tokensNamed(cluster, ids)).map((token): TokenChange => {
      return { kind: "token", name: token.tokenId, action: "delete", differences: [], token };
    });
    return carryOut(terminal, options, {
      changes,
      question: `Delete ${changes.length === 1 ? "1 token" : `${changes.length} tokens`}?`,
      apply: (open) =>
        each(open, async ({ token }) => {
          await expireDelegationToken(cluster, token.hmac);
          return {};
        }),
    });
  });
}

async function each(
  changes: readonly TokenChange[],
  change: (of: TokenChange) => Promise<Outcome>,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const one of changes) {
    outcomes.push(await change(one).catch((error: unknown): Outcome => ({ error })));
  }
  return outcomes;
}
