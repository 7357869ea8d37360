import { selector, duration, flag, text, whole } from "../../command-line/option.ts";
import { conditionOptions } from "../../records/conditions.ts";
import { refuseAlways } from "../../command-line/flag-rules.ts";

export const POSITIONS_HELP =
  "earliest, latest, an offset, -10 (the last ten), a time such as 2026-01-31T12:00, 15m (ago), or s@milliseconds";

export const currentOption = flag({
  about: "only the current rows: the newest record of each key, unless it is a tombstone",
});

export const readingOptions = {
  partition: selector({ short: "p", takes: "number,…", about: "only these partitions" }),
  count: whole({ short: "n", takes: "count", min: 1, about: "stop after this many records" }),
  until: text({
    takes: "position",
    about: "stop before this offset or time, written as for --from",
  }),
  "until-end": flag({ short: "e", about: "stop at the end instead of waiting" }),
  idle: duration({ takes: "duration", about: "stop when no record has arrived for this long" }),
  uncommitted: flag({ about: "include records of open and aborted transactions" }),
  ...conditionOptions,
};

export const ONLY_COMMITTED = refuseAlways(
  "--override=isolation.level=read_uncommitted",
  "to read such records, use: moldau consume --uncommitted",
);
