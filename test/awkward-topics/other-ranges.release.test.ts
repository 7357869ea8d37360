import { COMMANDS } from "./commands.fixture.ts";
import { ALL_RANGES } from "./questions.fixture.ts";
import { FRONT_ENDS, rowsOf, testTable } from "./table.fixture.ts";

const others = FRONT_ENDS.filter((frontEnd) => !COMMANDS.includes(frontEnd));

testTable("with every range", rowsOf(ALL_RANGES, others));
