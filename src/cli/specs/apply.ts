import { command } from "./command-spec.ts";
import { changeOptions, connectionOptions, outputOptions, shownRegistry } from "./common.ts";
import { flag } from "./option.ts";

export const apply = command({
  name: "apply",
  about: "Create and change topics, schemas and ACLs as a YAML file declares them",
  details:
    "It checks everything before the first change, leaves alone what the file does not name, and never deletes a topic or a schema. More partitions, shorter retention, another cleanup policy and pruning need confirmation.",
  args: [{ name: "<file>", about: "such as kafka.yaml", completes: "files" }],
  options: {
    check: flag({ about: "change nothing, and exit with 1 if the cluster differs from the file" }),
    "prune-acls": flag({ about: "remove the other ACLs of the principals that the file names" }),
    export: flag({ about: "write the file and its schema files from the cluster instead" }),
    ...changeOptions,
    ...outputOptions,
    ...connectionOptions,
    ...shownRegistry,
  },
  examples: [
    ["moldau apply kafka.yaml --dry-run", "show the changes"],
    ["moldau apply kafka.yaml", "make them"],
    ["moldau apply kafka.yaml --check", "fail if anything differs"],
    ["moldau apply kafka.yaml --export", "write the file for an existing cluster"],
  ],
  changes: true,
  shape: async () => (await import("../shapes/change.ts")).changeShape,
});
