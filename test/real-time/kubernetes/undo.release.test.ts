/** The ways back from an upgrade that docs/operate/kubernetes.md describes. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { test } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { until } from "../docker/container-host.fixture.ts";
import { CHART } from "./control-plane.fixture.ts";
import {
  admin,
  host,
  inSyncCounts,
  manualValues,
  pods,
  recipe,
  shell,
  step,
  useCluster,
} from "./running-cluster.fixture.ts";

useCluster();

const upgrade = (flags = ""): Promise<string> =>
  shell(`helm upgrade kafka ${CHART} -f kafka.yaml --wait ${flags}`);

step("after a rollback, the next upgrade deletes the users of the later revision", async () => {
  fs.writeFileSync(host.at("kafka.yaml"), manualValues());
  await assert.rejects(recipe("install"), /can run on only 1.*antiAffinity=preferred/);
  // The upgrades below do not repeat the remedy, and their pods must still share the machine.
  await shell(markedBlock("helm-install").replace("--wait", "--wait --set antiAffinity=preferred"));
  await upgrade("--set 'auth.users={shop,later}'");
  await shell("helm rollback kafka --wait");
  await upgrade("--set 'auth.users={shop,former}'");
  assert.equal(await admin("user list -o id"), "admin\nformer\nshop");
});

step("a removal is remembered until it is done, and no longer", async () => {
  const createUser = (): Promise<string> =>
    admin("user set brief --new-password-file /mnt/passwords/moldau-node --yes");
  const without = "--set 'auth.users={shop,former}'";
  // As if the Job had stored the user, and had then failed.
  await upgrade("--no-hooks --set 'auth.users={shop,former,brief}'");
  await createUser();
  await upgrade(`--no-hooks ${without}`);
  await upgrade(`--no-hooks ${without}`);
  await upgrade(without);
  assert.doesNotMatch(await admin("user list -o id"), /brief/);
  await createUser();
  await upgrade(without);
  assert.match(await admin("user list -o id"), /brief/);
  await admin("user delete brief --yes");
});

// This is not a step, because no node may fail in a step.
test("an upgrade with a wrong setting is undone, and the user that it has removed is deleted", async () => {
  await assert.rejects(
    upgrade(String.raw`--timeout 1m --set 'config.log\.retention\.hours=7d'`),
    /StatefulSet.* not ready/,
  );
  await until("kafka-2 names the cause", () => pods.logOf("kafka-2").includes("hours=7d"));
  await recipe("undo");
  assert.deepEqual(await inSyncCounts("orders"), [3, 3, 3]);
  assert.equal(await admin("user list -o id"), "admin\nshop");
});
