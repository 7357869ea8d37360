import { CHOSEN_CONDITIONS, CHOSEN_RANGES } from "./questions.fixture.ts";
import { rowsOf, SINGLE_ROWS, testTable } from "./table.fixture.ts";

testTable("on awkward topics", [
  ...rowsOf([...CHOSEN_RANGES, ...CHOSEN_CONDITIONS]),
  ...SINGLE_ROWS,
]);
