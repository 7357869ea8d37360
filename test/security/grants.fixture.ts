/** Follows the command of a refusal, and checks in the authorizer's log that it has granted neither too little nor too much. */
import assert from "node:assert/strict";
import { SimHttp } from "../../src/common/platform/simulated/http.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { TestBroker } from "../../src/testing/index.ts";
import { aclName } from "../../src/tools/admin/names/acl-text.ts";
import { commandPlatform, moldauHere } from "../cli/moldau.fixture.ts";

/** A broker on which `shop` may do nothing, and which logs each decision. */
export const SECURED = {
  users: { root: "secret", shop: { password: "secret", acls: [] } },
  logLevel: "debug",
} as const;

const SHELL_WORD = /(?:[\w./:=@,+-]|'[^']*'|\\')+/g;
const DECISION =
  /User:shop is (\w+) operation = (\w+) .* resource = (\w+):LITERAL:(.*) for request/;

export function loginOf(username: string) {
  return { sasl: { mechanism: "PLAIN", username, password: "secret" } } as const;
}

export async function remedyOf(work: Promise<unknown>): Promise<string> {
  const thrown: unknown = await work.then(
    () => assert.fail("the user must be refused"),
    (error: unknown) => error,
  );
  assert.ok(thrown instanceof Error && "remedy" in thrown, String(thrown));
  return String(thrown.remedy);
}

/** The arguments that a shell passes for the only command of a remedy. */
function grantArguments(remedy: string): string[] {
  const [command = "", ...others] = remedy.match(/moldau acl create USER .*/g) ?? [];
  assert.deepEqual(others, []);
  assert.equal(
    command.replaceAll(SHELL_WORD, "").trim(),
    "",
    "a shell must have nothing to expand",
  );
  const [, ...words] = command.replace("USER", "shop").match(SHELL_WORD) ?? [];
  return words.map((word) => word.replaceAll(/'([^']*)'|\\(')/g, "$1$2"));
}

/** Resolves with the last line of the log, for {@link assertExactGrant}. */
export async function followGrant(broker: TestBroker, remedy: string): Promise<string> {
  const platform = broker.platform();
  const { code, stderr } = await moldauHere(grantArguments(remedy), {
    platform: commandPlatform(platform, new SimHttp(platform.clock)),
    env: {
      MOLDAU_BOOTSTRAP: broker.bootstrap,
      XDG_CONFIG_HOME: "/nonexistent",
      MOLDAU_USER: "root",
      MOLDAU_PASSWORD: "secret",
    },
  });
  assert.equal(code, 0, stderr);
  return broker.log.at(-1)!;
}

/** Since a line of the log, `shop` has been denied nothing, and has used each of its ACLs. */
export async function assertExactGrant(
  broker: TestBroker,
  root: Kafka,
  since: string,
): Promise<void> {
  const start = broker.log.lastIndexOf(since);
  assert.ok(start >= 0, "the log must reach back to the grant");
  const plain = (word = ""): string => word.replaceAll("_", "").toLowerCase();
  const decisions = broker.log.slice(start + 1).flatMap((line) => {
    const [, verdict, operation, type, name = ""] = DECISION.exec(line) ?? [];
    return verdict === undefined ? [] : { line, verdict, operation, type, name };
  });
  assert.deepEqual(decisions.filter(({ verdict }) => verdict !== "Allowed").slice(0, 1), []);
  const acls = await root.admin.describeAcls({ principal: "User:shop" });
  const unused = acls.filter(
    ({ operation, resourceType, resourceName, patternType }) =>
      !decisions.some(
        (one) =>
          plain(one.operation) === plain(operation) &&
          plain(one.type) === plain(resourceType) &&
          (patternType === "prefixed"
            ? one.name.startsWith(resourceName)
            : one.name === resourceName),
      ),
  );
  assert.deepEqual(unused.map(aclName), []);
}
