import assert from "node:assert/strict";
import { test } from "node:test";
import { requestBackup } from "../../../src/tools/admin/backup.ts";
import { BackupAction } from "../../../src/common/protocol/backup-request.ts";
import { fillOrders, WITH_BUCKET } from "../../console/tiered-topic.fixture.ts";
import { violationsInBothThemes } from "./accessibility.fixture.ts";
import { cluster, hurry, open, useConsole } from "./cluster.fixture.ts";
import { menuItem } from "./search-bar.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole({
  ...WITH_BUCKET,
  settings: { ...WITH_BUCKET.settings, "rsm.config.backup.interval.ms": 10_000 },
});

test("the backup page shows the points and a deleted topic, which its button restores", async () => {
  const { kafka } = cluster;
  const makePoint = (): Promise<unknown> =>
    hurry(requestBackup(kafka.cluster, { action: BackupAction.MAKE_POINT }));
  for (const name of ["orders", "taken"]) await kafka.admin.createTopic({ name, partitions: 1 });
  await hurry(fillOrders(cluster));
  await makePoint();
  await kafka.admin.deleteTopic("orders");
  await kafka.admin.createTopic({ name: "orders" });
  await makePoint();

  await open("#/");
  await page.getByRole("link", { name: "Backup", exact: true }).click();
  await page.getByRole("cell", { name: "topic deleted: orders" }).waitFor();
  assert.equal(
    await page
      .getByRole("img", { name: /on a time line/ })
      .locator(".tall")
      .count(),
    1,
  );
  await hurry(page.getByText("no damage found").waitFor());
  assert.deepEqual(await violationsInBothThemes(page), []);
  await page.setViewportSize(PHONE);
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), PHONE.width);

  await page.getByRole("button", { name: "Restore orders" }).click();
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("Name of the restored topic").fill("taken");
  await dialog.getByRole("button", { name: "Show the plan" }).click();
  await hurry(dialog.getByText(/topic taken exists/i).waitFor());
  await dialog.getByLabel("Replace the present orders").check();
  await dialog.getByRole("button", { name: "Show the plan" }).click();
  await hurry(
    dialog.getByLabel("Differences").getByText("The present orders is replaced").waitFor(),
  );
  await hurry(kafka.producer().send("orders", { value: "after the plan" }));
  await page.setViewportSize({ ...PHONE, height: 400 });
  await dialog.getByRole("button", { name: "Restore" }).click();
  await hurry(dialog.getByText(/The brokers are restoring/).waitFor());
  assert.equal(await dialog.locator(".dialog-body").evaluate((body) => body.scrollTop), 0);
  assert.match(
    await dialog.getByLabel("Differences").innerText(),
    /Final count: orders loses (up to )?1 newer record.*moldau -b \S+ topic keep-newer orders/,
  );
  await page.setViewportSize(PHONE);
  const [end] = await hurry(
    kafka.admin.listOffsets([{ topic: "orders", partition: 0, at: "latest" }]),
  );
  assert.equal(end?.value?.offset, 18);

  await open("#/topics/taken");
  await (await menuItem("More actions", "Delete the topic")).click();
  await dialog.getByLabel("Type the name").fill("taken");
  await dialog.getByRole("button", { name: "Delete", exact: true }).click();
  await hurry(page.getByText(/moldau -b \S+ topic restore taken --point/).waitFor());
});
