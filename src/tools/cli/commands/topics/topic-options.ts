import type { ArgumentSpec } from "../../command-line/command.ts";
import { regexOption } from "../../command-line/common-options.ts";
import { flag } from "../../command-line/option.ts";
import { warnWithout } from "../../command-line/flag-rules.ts";

export const topicsArgument: ArgumentSpec = {
  name: "<topic...>",
  about: "names of topics",
  completes: "topics",
};

export const regex = regexOption("topic");
export const internal = flag({
  about: "let --regex match internal topics too",
  rules: [warnWithout("--internal", "--regex")],
});
