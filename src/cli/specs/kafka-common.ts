import type { Command } from "./command-spec.ts";
import { flag, text, whole, type Declarations } from "./option.ts";

/** Flags of nearly all of Kafka's tools. */
export const common = {
  "bootstrap-server": text({ takes: "host:port,…", about: "addresses of brokers" }),
  "command-config": text({
    takes: "file",
    about: "properties file of a client",
    completes: "files",
  }),
  "bootstrap-controller": text({
    takes: "host:port,…",
    about: "addresses of controllers, in place of brokers",
  }),
};

/** A tool without verbs. */
export function tool<O extends Declarations>(
  declared: Pick<Command<O>, "name" | "options" | "args">,
): Command<O> {
  return { ...declared, about: `With the flags of ${declared.name}.sh` };
}

/** The new offsets of `--reset-offsets`. */
export const offsetResets = {
  "to-earliest": flag({ about: "reset to the first record" }),
  "to-latest": flag({ about: "reset to the end of the log" }),
  "to-current": flag({ about: "keep the committed offsets" }),
  "to-offset": whole({
    takes: "offset",
    min: -Number.MAX_SAFE_INTEGER,
    about: "reset to this offset",
  }),
  "shift-by": whole({
    takes: "count",
    min: -Number.MAX_SAFE_INTEGER,
    about: "move by this many records; negative is back",
  }),
  "to-datetime": text({
    takes: "time",
    about: "reset to the first record after a time: YYYY-MM-DDThh:mm:ss.sss",
  }),
  "by-duration": text({
    takes: "duration",
    about: "reset to the first record of the last PnDTnHnMnS",
  }),
  "from-file": text({
    takes: "file",
    about: "reset to offsets from a file of topic,partition,offset lines",
    completes: "files",
  }),
  execute: flag({ about: "make the change; without it, the new offsets are only shown" }),
  "dry-run": flag({ about: "only show the new offsets, or what would be deleted" }),
  export: flag({ about: "print the new offsets as lines for --from-file" }),
};
