import type { JSX } from "preact";
import { shellWord } from "../../../../../common/core/shell-word.ts";
import { cluster } from "../../state/live.ts";
import { Code } from "../code/code.tsx";
import { Card } from "../common/page.tsx";

/** Explains an empty list in a cluster with ACLs. Brokers leave out what a user may not describe, and do not say so. */
export function NoneVisible({ kind }: { kind: "topic" | "group" }): JSX.Element {
  const { login, connection, isLimited } = cluster.value ?? {};
  const user = (login ?? connection?.sasl)?.user ?? "";
  const who = user === "" ? "you" : `the user ${user}`;
  return (
    <Card title={`No ${kind}s that you may see`}>
      <div class="page">
        <p>
          The brokers list only the {kind}s that {who} may describe, so the console cannot tell
          whether the cluster has any.
          {isLimited === true ? " You lack the permission to describe the cluster, too." : ""}
        </p>
        <p>An administrator can give you the permission to read a {kind}:</p>
        <Code
          text={`moldau acl create ${user === "" ? "USER" : shellWord(user)} read '${kind}:<name>'`}
          label="command"
        />
      </div>
    </Card>
  );
}
