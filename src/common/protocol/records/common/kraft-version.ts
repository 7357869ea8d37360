import { int16, message } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";

export const kraftVersionRecord = message(
  "KRaftVersionRecord",
  { kind: "data", versions: "0", flexibleVersions: "0+" },
  { version: int16("0+"), kRaftVersion: int16("0+") },
);
export type KRaftVersionRecord = ValueOf<typeof kraftVersionRecord>;
