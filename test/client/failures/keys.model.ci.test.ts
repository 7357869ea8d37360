import { testFailingKeys } from "./keys.model.fixture.ts";

testFailingKeys([0, 1]);
