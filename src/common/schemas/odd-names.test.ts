import { test } from "node:test";
import { checkOddNames } from "./odd-names.fixture.ts";

test("names, symbols and defaults of a schema stay data", checkOddNames);
