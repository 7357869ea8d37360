import { testFailures } from "./failures.model.fixture.ts";

testFailures([4, 5]);
