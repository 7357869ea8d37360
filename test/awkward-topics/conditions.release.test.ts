import { CONDITIONS } from "./questions.fixture.ts";
import { rowsOf, testTable } from "./table.fixture.ts";

testTable("with every condition", rowsOf(CONDITIONS));
