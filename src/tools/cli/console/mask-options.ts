import { texts, fileName } from "../command-line/option.ts";

/** Options of a console that hides fields of records. `hides` begins the help of the first one. */
export function maskOptions(hides: string) {
  return {
    mask: texts({
      takes: "field,…",
      about: `${hides} fields of records: value.email, or orders*:value.email`,
    }),
    "mask-file": fileName({ about: "a file with such fields, one per line" }),
    "unmask-for": texts({ takes: "user,…", about: "users who see all fields" }),
  };
}
