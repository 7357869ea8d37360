import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { consoleAccess } from "../../src/host/console/console-access.ts";
import { addressesOfNode } from "../../src/host/console/node-addresses.ts";
import { loadNodeConfig } from "../../src/config/node-config.ts";
import { isWrongLogin } from "../../src/console/sessions/wrong-login.ts";
import { nodePlatform } from "../../src/platform/node/platform.ts";
import { startNode, type RunningNode } from "../../src/server/node.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import { startTestRegistry, type TestRegistry } from "./registry.fixture.ts";

const scratch = scratchFolder();
let node: RunningNode;
let registry: TestRegistry;
before(async () => {
  const login = "org.apache.kafka.common.security.plain.PlainLoginModule required";
  const { config } = loadNodeConfig({
    dataDirectory: scratch.path,
    flags: {
      set: [
        "listeners=SASL_PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0",
        "sasl.enabled.mechanisms=PLAIN",
        "sasl.mechanism.inter.broker.protocol=PLAIN",
        `listener.name.sasl_plaintext.plain.sasl.jaas.config=${login} username="ada" password="secret" user_ada="secret" user_eve="hidden";`,
        "connection.failed.authentication.delay.ms=0",
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "super.users=User:ada;User:ANONYMOUS",
      ],
    },
  });
  node = await startNode({ platform: nodePlatform, config, logger: silentLogger });
  const source = { platform: nodeHostPlatform, config, addressesOf: addressesOfNode(node, config) };
  const decision = consoleAccess(source, "127.0.0.1");
  assert.ok("access" in decision && decision.access.logIn !== undefined);
  const { logIn } = decision.access;
  registry = await startTestRegistry("", {
    needsLogin: true,
    isWrongLogin,
    connect: async (user) => (await logIn(user!)).kafka,
  });
});
after(async () => {
  await registry.close();
  await node.close();
  scratch.remove();
});

test("a broker's users log in to the registry, with their rights on its topic", async () => {
  const ask = async (login: string | undefined, method = "GET"): Promise<number> => {
    const authorization = `Basic ${Buffer.from(login ?? "").toString("base64")}`;
    const response = await fetch(
      `${registry.url}/subjects${method === "POST" ? "/a/versions" : ""}`,
      {
        method,
        headers: login === undefined ? {} : { authorization },
        ...(method === "POST" ? { body: JSON.stringify({ schema: '"string"' }) } : {}),
      },
    );
    await response.text();
    return response.status;
  };
  assert.equal(await ask(undefined), 401);
  assert.equal(await ask("ada:wrong"), 401);
  assert.equal(await ask("ada:secret", "POST"), 200);
  assert.equal(await ask("ada:secret"), 200);
  assert.equal(await ask("eve:hidden"), 403);
});
