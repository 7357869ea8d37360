import { command } from "./command-spec.ts";
import { changeOptions, dryRunOption, outputOptions } from "./common.ts";
import { flag, text } from "./option.ts";

export const backupVerify = command({
  name: "backup verify",
  about: "Check that a bucket has all objects of its recovery points",
  args: [{ name: "<bucket>", about: "a folder, or s3://bucket/prefix" }],
  options: {
    "read-data": text({
      takes: "percent",
      about: "also check a random share of the records, such as 5%",
    }),
    mark: flag({ about: "mark damaged records in the bucket, so that brokers repair them" }),
    ...dryRunOption,
    ...outputOptions,
  },
  examples: [["moldau backup verify s3://logs/shop --read-data 5%", "a nightly check"]],
  shape: async () => (await import("../shapes/backup-verification.ts")).verificationShape,
});

export const backupCopy = command({
  name: "backup copy",
  about: "Copy the recovery points of a bucket to a second place",
  args: [
    { name: "<from>", about: "a folder, or s3://bucket/prefix" },
    { name: "<to>", about: "an empty place, or an earlier copy" },
  ],
  options: {
    prune: flag({ about: "delete from the copy what has expired in the source" }),
    "skip-damaged": flag({ about: "copy the points even if some of their objects are lost" }),
    repair: flag({ about: "only put back the objects that <to> has lost" }),
    ...changeOptions,
    ...outputOptions,
  },
  examples: [
    ["moldau backup copy s3://logs/shop /mnt/vault", "make or update a copy"],
    ["moldau backup copy /mnt/vault s3://logs/shop --repair", "put lost objects back"],
  ],
  changes: true,
  shape: async () => (await import("../shapes/backup-verification.ts")).copyShape,
});
