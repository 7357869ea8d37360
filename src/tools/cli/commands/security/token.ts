import { principalOf } from "../../../changes/input/acl.ts";
import { applyInTurn, difference, type Change } from "../../../changes/plan.ts";
import {
  createDelegationToken,
  describeDelegationTokens,
  expireDelegationToken,
  renewDelegationToken,
  type DelegationToken,
} from "../../../../libraries/client/calls/delegation-tokens.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { duration, text, texts } from "../../command-line/option.ts";
import { printItems } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import { notFound } from "../../parsing/name-patterns.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { queryCommand } from "../query-command.ts";
import { countText } from "../../../../common/core/quantity-text.ts";

function timeText(timestampMs: number): string {
  return new Date(timestampMs).toISOString();
}

const tokenShape = shape("Token", "one delegation token, without its password", {
  id: field.text("the user name for SCRAM"),
  owner: field.text("such as User:ada"),
  renewers: field.list(field.text(""), "who may renew it besides the owner"),
  expires: field.text("when it expires, unless it is renewed"),
  latestEnd: field.text("when it expires, even if it is renewed"),
});

type TokenRow = ItemOf<typeof tokenShape>;

export const tokenList = queryCommand({
  name: "token list",
  about: "List the delegation tokens",
  args: [{ name: "[owner...]", about: "names of users" }],
  options: {},
  examples: [["moldau token list ada", "the tokens of one user"]],
  shape: tokenShape,
  async run({ terminal, args: owners, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const wanted = owners.length === 0 ? {} : { owners: owners.map(principalOf) };
    const items = (await describeDelegationTokens(cluster, wanted)).map(rowOf);
    await printItems<TokenRow>(terminal, options, {
      items,
      id: ({ id }) => id,
      empty: "There are no delegation tokens. Create one with: moldau token create",
      columns: [
        { field: "id" },
        { field: "owner" },
        { title: "renewers", of: ({ renewers }) => renewers.join(", ") },
        { field: "expires" },
        { field: "latestEnd", title: "latest end" },
      ],
    });
    return ExitCode.ok;
  },
});

/** Without the password. */
function rowOf({ tokenId: id, owner, renewers, ...times }: DelegationToken): TokenRow {
  const [expires, latestEnd] = [timeText(times.expiryTimestamp), timeText(times.maxTimestamp)];
  return { id, owner, renewers: [...renewers], expires, latestEnd };
}

export const tokenCreate = changeCommand({
  name: "token create",
  about: "Create a delegation token, and print its id and password",
  args: [],
  options: {
    owner: text({ takes: "name", about: "for another user (default: the current user)" }),
    renewer: texts({ takes: "name", about: "a user who may renew it" }),
    lifetime: duration({ takes: "duration", about: "such as 8h (default: the broker's longest)" }),
  },
  examples: [["moldau token create --lifetime 8h", "a login for a job of one day"]],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const owner = options.owner === undefined ? undefined : principalOf(options.owner);
    const renewers = options.renewer.map(principalOf);
    const cluster = await connect();
    return carryOut(terminal, options, {
      changes: [
        {
          kind: "token",
          name: owner ?? "yourself",
          action: "create",
          differences: renewers.length === 0 ? [] : [difference("renewers", null, renewers.join())],
        },
      ],
      apply: async () => {
        const token = await createDelegationToken(cluster, {
          renewers,
          owner,
          maxLifetimeMs: options.lifetime,
        });
        return [{ differences: secretsOf(token) }];
      },
    });
  },
});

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

async function changesOf(
  cluster: Cluster,
  ids: readonly string[],
  action: Change["action"],
): Promise<TokenChange[]> {
  const all = new Map((await describeDelegationTokens(cluster)).map((one) => [one.tokenId, one]));
  return ids.map((name) => {
    const token = all.get(name);
    if (token === undefined) throw notFound("token", name, [...all.keys()]);
    return { kind: "token", name, action, differences: [], token };
  });
}

export const tokenRenew = changeCommand({
  name: "token renew",
  about: "Renew delegation tokens, so that they expire later",
  args: [{ name: "<id...>", about: "ids of tokens" }],
  options: {
    for: duration({ takes: "duration", about: "from now (default: the broker's period)" }),
  },
  examples: [["moldau token renew HHbvO3rRQ4qVEGOsOSsAzw --for 1d", "one more day"]],
  async run({ terminal, args: ids, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    return carryOut(terminal, options, {
      changes: await changesOf(cluster, ids, "alter"),
      apply: (open) =>
        applyInTurn(open, async ({ token }) => {
          const end = await renewDelegationToken(cluster, token.hmac, {
            renewPeriodMs: options.for,
          });
          const before = timeText(token.expiryTimestamp);
          return { differences: [difference("expires", before, timeText(end))] };
        }),
    });
  },
});

export const tokenDelete = changeCommand({
  name: "token delete",
  about: "Delete delegation tokens, which ends their logins",
  args: [{ name: "<id...>", about: "ids of tokens" }],
  options: {},
  examples: [["moldau token delete HHbvO3rRQ4qVEGOsOSsAzw", "asks for confirmation"]],
  async run({ terminal, args: ids, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    return carryOut(terminal, options, {
      changes: await changesOf(cluster, ids, "delete"),
      question: `Delete ${countText(ids.length, "token")}?`,
      apply: (open) =>
        applyInTurn(open, async ({ token }) => {
          await expireDelegationToken(cluster, token.hmac);
          return {};
        }),
    });
  },
});
