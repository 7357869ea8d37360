import { command } from "./command-spec.ts";
import { changeOptions, connectionOptions, outputOptions } from "./common.ts";
import { flag } from "./option.ts";

export const backupClaim = command({
  name: "backup claim",
  about: "Give a bucket to the running cluster, after a move or to undo a restore",
  args: [
    { name: "<bucket>", about: "the --tier of the brokers", completes: "files" },
    {
      name: "[file]",
      about: "a server.properties with the keys of the bucket",
      completes: "files",
    },
  ],
  options: {
    new: flag({ about: "accept a bucket without the cluster's tiered records and backup" }),
    "reset-protection": flag({ about: "accept brokers with less protection than the backup had" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
  },
  examples: [["moldau backup claim s3://logs/shop -b old:9092", "go back to the old cluster"]],
  changes: true,
  shape: async () => (await import("../shapes/change.ts")).changeShape,
});
