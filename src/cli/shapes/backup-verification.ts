import { boolean, integer, list, nullable, object, shape, text, type ItemOf } from "./shape.ts";

const damage = list(
  object(
    {
      problem: text("names the object, and says what is wrong with it"),
      records: nullable(text("the offsets and the partition of a tiered segment")),
      points: list(text(""), "the recovery points that need the object"),
    },
    "",
  ),
  "the missing and damaged objects; a tiered segment counts once",
);

export const verificationShape = shape("BackupVerification", "the result of a verification", {
  points: list(text(""), "the recovery points that were checked, newest first"),
  damagedPoints: list(text(""), "the points that need a missing or damaged object"),
  restorablePoint: nullable(text("the newest complete point in which no damage was found")),
  restorableTime: nullable(text("the time of that point; ISO 8601")),
  segments: integer("number of tiered segments"),
  packs: integer("number of objects with records that are not tiered"),
  sizeBytes: integer("size of the segments and packs"),
  readBytes: integer("size of the objects whose records were checked"),
  damage,
});

export const copyShape = shape("BackupCopy", "what a copy has done, or would do in a dry run", {
  points: list(text(""), "the recovery points that the run has covered, newest first"),
  copiedObjects: integer("number of objects that the target lacked for these points"),
  copiedBytes: integer("size of these objects"),
  unusedObjects: integer("number of objects in the target that no point needs"),
  pruned: boolean("whether the unused objects were deleted"),
  damage,
});

export type VerificationRow = ItemOf<typeof verificationShape>;
export type CopyRow = ItemOf<typeof copyShape>;
export type DamageRow = CopyRow["damage"][number];
