import { numbers } from "../kit-scene.fixture.ts";
import { SEEDS_FOR_ALL_WAYS, testFailures } from "./failures.model.fixture.ts";

testFailures(numbers(4 * SEEDS_FOR_ALL_WAYS));
