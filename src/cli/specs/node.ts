import { OUTPUT_FORMATS } from "../parsing/choices.ts";
import { dryRunOption, PORT_MAX } from "./common.ts";
import { command } from "./command-spec.ts";
import { choice, flag, text, texts, whole } from "./option.ts";
import { BROKERS_MAX } from "./start.ts";

export const secure = command({
  name: "secure",
  about: "Create a CA, certificates, users and client files; run it again to renew or change them",
  args: [{ name: "[user...]", about: "more users besides admin" }],
  options: {
    data: text({
      short: "d",
      takes: "folder",
      about: "data folder of the nodes (default: ./moldau-data)",
      completes: "files",
    }),
    host: texts({
      takes: "name",
      about: "name of this machine for clients on others (default: only this machine)",
    }),
    nodes: text({
      takes: "host,…",
      about: "machines of a cluster: makes a folder for each new one, to be copied there",
    }),
    controller: flag({ about: "make the added machines controllers as well as brokers" }),
    "cluster-id": text({
      takes: "id",
      about: "cluster id for the added machines, after a restore",
    }),
    "change-address": flag({
      about: "in a later run, write --host and --port into the settings and client files",
    }),
    rename: texts({ takes: "old=new", about: "give a machine of --nodes a new name" }),
    port: whole({
      short: "p",
      takes: "port",
      min: 1,
      max: PORT_MAX,
      about: "port for clients (default: 9092)",
    }),
    ...dryRunOption,
  },
  examples: [
    ["moldau secure --nodes one,two,three", "a cluster of three machines"],
    ["moldau secure", "then moldau start runs with TLS and logins"],
    ["moldau secure shop billing --host kafka.example.com", "two users, on other machines"],
    [
      "moldau secure --change-address --host new.example.com --port 9192",
      "later: a new address for the node",
    ],
  ],
});

export const format = command({
  name: "format",
  about: "Format empty data folders for a node, as kafka-storage format does",
  args: [{ name: "[file]", about: "a server.properties", completes: "files" }],
  options: {
    data: text({
      short: "d",
      takes: "folder",
      about: "data folder (default: ./moldau-data)",
      completes: "files",
    }),
    "cluster-id": text({
      short: "t",
      takes: "id",
      about: "22 characters (default: $CLUSTER_ID, or a new id)",
    }),
    "ignore-formatted": flag({ about: "skip folders that are already formatted" }),
    set: texts({ short: "s", takes: "name=value", about: "a setting, by its name in Kafka" }),
    "dry-run": flag({ about: "show the folders without formatting them" }),
    output: choice({
      short: "o",
      takes: "format",
      of: OUTPUT_FORMATS,
      completes: ["table", "ndjson"],
      about: "table or ndjson (default: table; ndjson in a pipe)",
      section: "output",
    }),
  },
  examples: [["moldau format --data /var/lib/moldau", "the data folder of a new node"]],
});

export const restore = command({
  name: "restore",
  about: "Make the data folders of a new cluster from the backup in a bucket",
  args: [
    { name: "<bucket>", about: "the --tier of the old cluster", completes: "files" },
    { name: "[file]", about: "the server.properties of the new node", completes: "files" },
  ],
  options: {
    data: format.options.data,
    brokers: whole({
      takes: "count",
      min: 1,
      max: BROKERS_MAX,
      about: "restore this many brokers on this machine",
    }),
    "broker-ids": text({
      takes: "id,…",
      about: "all brokers on several machines (default: as before)",
    }),
    standalone: flag({ about: "make this controller the first voter of a dynamic quorum" }),
    point: text({ takes: "name", about: "a recovery point (default: the newest complete one)" }),
    at: text({
      takes: "time",
      about: "restore the state at 2026-01-31T12:00Z, or 2h (ago)",
    }),
    "read-only": flag({ about: "make a copy that never changes the bucket" }),
    differences: flag({ about: "list what differs after the restore, instead of the topics" }),
    "skip-damaged": flag({ about: "give up the records of damaged or missing objects" }),
    set: format.options.set,
    "dry-run": flag({ about: "show up to which time each topic would be restored" }),
    yes: flag({ short: "y", about: "do not ask for confirmation on a terminal" }),
    output: format.options.output,
  },
  examples: [
    ["moldau restore s3://logs/shop --dry-run", "see what would be restored"],
    ["moldau restore s3://logs/shop --brokers 3", "a cluster on this machine"],
  ],
});

export const logDump = command({
  name: "log dump",
  about: "Show the contents of files in a data folder: segments, indexes, snapshots, checkpoints",
  args: [{ name: "<path...>", about: "files, or folders of partitions", completes: "files" }],
  options: {
    records: flag({ about: "include the records of each batch" }),
    from: whole({ takes: "offset", min: 0, about: "skip batches before this offset" }),
    count: whole({
      short: "n",
      takes: "count",
      min: 1,
      about: "stop after this many entries per file",
    }),
    output: choice({
      short: "o",
      takes: "format",
      of: ["table", "ndjson"],
      about: "table or ndjson (default: table; ndjson in a pipe)",
      section: "output",
    }),
  },
  examples: [
    ["moldau log dump moldau-data/orders-0 --records", "all files of a partition"],
    ["moldau log dump moldau-data/__cluster_metadata-0 -o ndjson", "the metadata log, for jq"],
  ],
});
