/** A dialog makes the change that it has shown, once, and offers its undo. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator, Route } from "playwright-core";
import { cluster, hurry, load, useConsole } from "./cluster.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

useBrowser();
useConsole({
  settings: { "log.cleanup.policy": "compact" },
  async prepare() {
    const config = { "cleanup.policy": "delete" };
    await cluster.kafka.admin.createTopic({ name: "orders", partitions: 1, config });
    await write(10);
  },
});

const dialog = (): Locator => page.getByRole("dialog");
const press = (name: string, within: Pick<Locator, "getByRole"> = dialog()): Promise<void> =>
  within.getByRole("button", { name, exact: true }).click();

async function write(length: number): Promise<void> {
  const records = Array.from({ length }, () => ({ value: "order" }));
  await cluster.kafka.producer().sendAll("orders", records);
}

async function committed(group = "billing"): Promise<number | undefined> {
  return (await cluster.kafka.admin.groupOffsets(group))[0]?.offset;
}

async function setting(topic: string, wanted: string): Promise<string | null | undefined> {
  const all = await cluster.kafka.admin.describeConfigs({ type: "topic", name: topic });
  return all.find(({ name }) => name === wanted)?.value;
}

async function undo(): Promise<void> {
  await press("Undo", page);
  await press("Undo");
  await dialog().waitFor({ state: "detached" });
}

test("a reset commits the offsets of its last preview once, and can be undone", async () => {
  await cluster.kafka.admin.alterGroupOffsets("billing", [
    { topic: "orders", partition: 0, offset: 4 },
  ]);
  await load("#/groups/billing");
  await press("Reset offsets", page);
  const [asked, switched] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const hold = async (route: Route): Promise<void> => {
    const response = await route.fetch();
    asked.resolve();
    await switched.promise;
    await route.fulfill({ response });
  };
  await page.route(/dryRun=true/, hold, { times: 1 });
  await press("Preview");
  await asked.promise;
  await dialog().getByLabel("New position").selectOption("latest");
  switched.resolve();
  await dialog().locator('button[aria-disabled="false"]', { hasText: "Preview" }).waitFor();
  assert.equal(await dialog().getByRole("region", { name: "Preview" }).count(), 0);

  await press("Preview");
  await dialog().getByRole("cell", { name: "+6" }).waitFor();
  await write(7);
  await press("Reset");
  await dialog().waitFor({ state: "detached" });
  assert.equal(await committed(), 10);

  await press("Reset offsets", page);
  await dialog().getByLabel("New position").selectOption("shift");
  await dialog()
    .getByLabel(/^Shift by/)
    .selectText();
  await page.keyboard.type("-3");
  await press("Preview");
  await page.route(/plan=/, (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await press("Reset");
  await dialog().getByText("The change may have been made.").waitFor();
  await dialog().getByText("It is safe to confirm again.").waitFor();
  await press("Reset");
  await dialog().waitFor({ state: "detached" });
  assert.equal(await committed(), 7);

  await undo();
  assert.equal(await committed(), 10);
  await undo();
  assert.equal(await committed(), 4);
});

test("the dialog for new partitions names the present number, and keeps its warnings apart", async () => {
  await cluster.kafka.admin.createTopic({ name: "customers", partitions: 2 });
  await cluster.kafka.producer().send("customers", { key: "ada", value: "London" });
  await load("#/topics/customers/partitions");
  await press("Add partitions", page);
  assert.equal(await dialog().getByLabel("Total partitions (now 2)").inputValue(), "3");
  const first = await dialog().getByText("keeps its old value").boundingBox();
  const second = await dialog().getByText("Partitions cannot be removed").boundingBox();
  assert.ok(second!.y - (first!.y + first!.height) >= 8);
});

test("a button skips the record at which a group is stuck", async () => {
  const options = { group: "shipping", from: "earliest", deadLetter: false } as const;
  const worker = cluster.kafka.worker("orders", options, ({ offset }) => {
    if (offset === 2) throw new Error("the address is missing");
  });
  await load("#/groups/shipping");
  await hurry(press("Skip this record", page));
  await dialog()
    .getByText(/has 1 member/)
    .waitFor();
  await hurry(worker.close());
  await hurry(
    dialog()
      .getByText(/has 1 member/)
      .waitFor({ state: "detached" }),
  );
  await press("Skip");
  await dialog().waitFor({ state: "detached" });
  assert.equal(await committed("shipping"), 3);
});

test("a topic gets the chosen policy, refuses an ambiguous retention, and undoes a setting", async () => {
  await load("#/topics");
  await press("Create topic", page);
  await dialog().getByLabel("Name").fill("events");
  await dialog().getByLabel("Cleanup policy").selectOption({ label: "delete old records" });
  await press("Create");
  await page.getByRole("link", { name: "Configuration" }).click();
  assert.equal(await setting("events", "cleanup.policy"), "delete");

  await press("Edit retention.ms", page);
  await dialog()
    .getByLabel(/^Value/)
    .fill("1,5 days");
  await press("Save");
  await dialog()
    .getByRole("alert")
    .getByText(/is ambiguous/)
    .waitFor();
  await dialog()
    .getByLabel(/^Value/)
    .fill("10.5 days");
  await press("Save");
  await page.getByRole("cell", { name: /^907200000/ }).waitFor();
  await undo();
  await page.getByRole("cell", { name: /^907200000/ }).waitFor({ state: "detached" });
  assert.equal(await setting("events", "retention.ms"), "604800000");
});
