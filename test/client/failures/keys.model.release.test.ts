import { numbers } from "../kit-scene.fixture.ts";
import { KINDS, testFailingKeys } from "./keys.model.fixture.ts";

testFailingKeys(numbers(4 * KINDS.length));
