/** Runs the recipes of docs/security/tls.md for one node. `cli/secure.release.test.ts` runs the one for several machines. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { followRecipe } from "../../docs/recipes.fixture.ts";
import { moldau, startBroker, type BrokerProcess } from "../cli/process.fixture.ts";
import { reservePort } from "../ports.fixture.ts";

/** An empty folder in which commands and at most one node run. */
function workplace(t: TestContext): {
  folder: string;
  type: (line: string, input?: string) => Promise<string>;
} {
  const scratch = scratchFolder();
  let node: BrokerProcess | undefined;
  t.after(async () => {
    await node?.stop();
    scratch.remove();
  });
  const type = async (line: string, input = ""): Promise<string> => {
    const args = line.split(" ").slice(1);
    if (args[0] === "secure") await node?.stop();
    if (args[0] === "start") {
      node = await startBroker([...args, "--console", "off"], { folder: scratch.path });
      return "";
    }
    const { code, stdout, stderr } = await moldau(args, { cwd: scratch.path, input });
    assert.equal(code, 0, `${line}\n${stderr}`);
    return stdout;
  };
  return { folder: scratch.path, type };
}

test("after moldau secure the admin creates a topic, and a new user logs in but does not see it", async (t) => {
  const { type } = workplace(t);
  const port = await reservePort();
  const typeWithPort = (line: string) =>
    type(/^moldau (secure|start)$/.test(line) ? `${line} --port ${port}` : line);
  assert.match(await followRecipe("secure-node", 0, typeWithPort), /"orders".*"done"/);
  await followRecipe("secure-users", 0, typeWithPort);
  assert.equal(
    await type("moldau topic list --command-config moldau-data-secure/billing.properties"),
    "",
  );
});

test("a node with the settings written by hand takes the password of moldau user set, and no other", async (t) => {
  const { folder, type } = workplace(t);
  const port = await reservePort(3);
  await type("moldau secure --data other");
  const settings = markedBlock("tls-by-hand")
    .replaceAll(/909[234]/g, (usual) => String(port + Number(usual) - 9092))
    .replace("kafka.example.com", "127.0.0.1")
    .replace("/etc/moldau/broker.pem", "other-secure/node.pem");
  fs.writeFileSync(join(folder, "server.properties"), settings);
  await type("moldau start server.properties");
  await type(`moldau user set ada --new-password-file - -b 127.0.0.1:${port}`, "secret");
  const login = `-b 127.0.0.1:${port + 2} --tls --ca other-secure/authority.pem --user ada`;
  await type(`moldau topic list ${login} -X sasl.password=secret`);
  await assert.rejects(type(`moldau topic list ${login} -X sasl.password=wrong`), /MLD3020/);
});
