import { int16, message } from "../../schema.ts";

export const controlRecordTypeSchema = message(
  "ControlRecordTypeSchema",
  { kind: "data", versions: "0", flexibleVersions: "none" },
  { type: int16("0+") },
);
