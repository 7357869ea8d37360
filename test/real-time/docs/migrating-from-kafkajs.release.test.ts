import { join } from "node:path";
import { root } from "../cli/process.fixture.ts";
import { Blocks } from "./blocks.fixture.ts";
import { testPrograms } from "./migration-programs.fixture.ts";

testPrograms(new Blocks(), "moldau", join(root, "src", "index.ts"));
