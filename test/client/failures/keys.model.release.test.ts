import { numbers } from "../kit-scene.fixture.ts";
import { KINDS, testFailingKeys } from "./keys.model.fixture.ts";

// In seed 93, a healthy key is taken over together with keys that hang.
testFailingKeys([...numbers(4 * KINDS.length), 93]);
