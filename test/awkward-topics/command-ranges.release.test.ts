import { COMMANDS } from "./commands.fixture.ts";
import { ALL_RANGES } from "./questions.fixture.ts";
import { rowsOf, testTable } from "./table.fixture.ts";

testTable("with every range", rowsOf(ALL_RANGES, COMMANDS));
