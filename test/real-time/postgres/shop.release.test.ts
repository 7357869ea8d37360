import { test } from "node:test";
import { testBroker } from "../../../src/testing/index.ts";
import { createDatabase, postgresForFile } from "./server.fixture.ts";
import { checkShop } from "./shop.fixture.ts";

const postgres = await postgresForFile();

test("the shop runs again with the database or the cluster of an earlier run", async () => {
  await using broker = await testBroker({ network: "tcp" });
  const { bootstrap } = broker;
  const url = await createDatabase(postgres, "shop");
  for (const options of [
    { bootstrap },
    { url, bootstrap },
    { url },
    { bootstrap },
    { url, bootstrap },
  ])
    await checkShop(options);
});
