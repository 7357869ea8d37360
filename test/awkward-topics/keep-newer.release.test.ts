import { KEEP_NEWER } from "./keep-newer.fixture.ts";
import { ALL_RANGES, CHOSEN } from "./questions.fixture.ts";
import { rowsOf, testTable } from "./table.fixture.ts";

// Each row needs a restore, and keep-newer takes offsets only with a partition.
const ofPartitions = ALL_RANGES.filter(({ partition }) => partition !== undefined);

testTable("after a restore", rowsOf([...CHOSEN, ...ofPartitions], [KEEP_NEWER]), {
  hasBackup: true,
});
