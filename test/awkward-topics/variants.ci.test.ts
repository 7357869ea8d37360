import { KEEP_NEWER } from "./keep-newer.fixture.ts";
import { CHOSEN } from "./questions.fixture.ts";
import { FRONT_ENDS, rowsOf, testTable } from "./table.fixture.ts";

const variants = FRONT_ENDS.filter(({ isVariant }) => isVariant === true);
// Each row of keep-newer needs a restore.
const few = CHOSEN.filter(({ topic }) => ["outbox", "compacted", "clocks", "avro"].includes(topic));

testTable("on awkward topics", rowsOf(CHOSEN, variants));
testTable("after a restore", rowsOf(few, [KEEP_NEWER]), { hasBackup: true });
