import { test } from "node:test";
import { runModel } from "./model.fixture.ts";

test("no page gets a foreign row, and all end equal to the topic", () => runModel(1));
