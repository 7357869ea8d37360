import { test } from "node:test";
import { createDatabase, postgresForFile } from "./server.fixture.ts";
import { checkShop } from "./shop.fixture.ts";

const postgres = await postgresForFile();

test("the shop prints what its README shows, on PGlite", () => checkShop({}));

test("the shop prints the same on a PostgreSQL server", async () => {
  await checkShop({ url: await createDatabase(postgres, "shop") });
});
