import { CHOSEN } from "./questions.fixture.ts";
import { FRONT_ENDS, rowsOf, SINGLE_ROWS, testTable } from "./table.fixture.ts";

const main = FRONT_ENDS.filter(({ isVariant }) => isVariant !== true);

testTable("on awkward topics", [...rowsOf(CHOSEN, main), ...SINGLE_ROWS]);
