import { KEEP_NEWER } from "./keep-newer.fixture.ts";
import { CHOSEN_CONDITIONS, CHOSEN_RANGES } from "./questions.fixture.ts";
import { rowsOf, testTable } from "./table.fixture.ts";

testTable("after a restore", rowsOf([...CHOSEN_RANGES, ...CHOSEN_CONDITIONS], [KEEP_NEWER]), {
  hasBackup: true,
});
