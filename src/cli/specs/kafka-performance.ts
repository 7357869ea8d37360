import { flag, pairs, text, whole } from "./option.ts";
import { common, tool } from "./kafka-common.ts";
import { dryRunOption } from "./common.ts";

const RECORD_BYTES_MAX = 100 * 1024 * 1024;

const settings = {
  "command-property": pairs({ takes: "name=value", about: "a property of the client" }),
  "print-metrics": flag({ about: "accepted without effect", hidden: true }),
  "reporting-interval": whole({
    takes: "ms",
    min: 1,
    about: "time between progress lines (default: 5000)",
  }),
};
const more = [{ name: "[name=value...]", about: "more properties of the client" }] as const;

export const kafkaProducerPerfTest = tool({
  name: "kafka-producer-perf-test",
  args: more,
  options: {
    ...common,
    ...settings,
    topic: text({ takes: "name", about: "topic to write to", completes: "topics" }),
    "num-records": whole({ takes: "count", min: 1, about: "number of records" }),
    throughput: text({ takes: "rate", about: "maximum records per second; -1 for no limit" }),
    "record-size": whole({
      takes: "bytes",
      min: 1,
      max: RECORD_BYTES_MAX,
      about: "size of each record",
    }),
    "payload-file": text({
      takes: "file",
      about: "send lines of this file, chosen at random",
      completes: "files",
    }),
    "payload-delimiter": text({ takes: "text", about: "text between records in the file" }),
    "payload-monotonic": flag({ about: "send increasing numbers" }),
    "producer-props": pairs({ takes: "name=value", about: "the old name of --command-property" }),
    "producer.config": text({
      takes: "file",
      about: "the old name of --command-config",
      hidden: true,
      completes: "files",
    }),
    ...dryRunOption,
  },
});

export const kafkaConsumerPerfTest = tool({
  name: "kafka-consumer-perf-test",
  args: more,
  options: {
    ...common,
    ...settings,
    topic: text({ takes: "name", about: "topic to read", completes: "topics" }),
    include: text({ takes: "regex", about: "topics that match a regular expression" }),
    "num-records": whole({ takes: "count", min: 1, about: "number of records" }),
    messages: whole({
      takes: "count",
      min: 1,
      about: "the old name of --num-records",
      hidden: true,
    }),
    group: text({ takes: "name", about: "group to read as (default: a new one)" }),
    "from-latest": flag({ about: "start at the end if the group has no committed offsets" }),
    timeout: whole({
      takes: "ms",
      min: 1,
      about: "stop when no record has arrived for this long (default: 10000)",
    }),
    "show-detailed-stats": flag({ about: "print a line per interval" }),
    "hide-header": flag({ about: "leave out the names of the columns" }),
    "fetch-size": text({ takes: "bytes", about: "accepted without effect", hidden: true }),
    "socket-buffer-size": text({ takes: "bytes", about: "accepted without effect", hidden: true }),
    "consumer.config": text({
      takes: "file",
      about: "the old name of --command-config",
      hidden: true,
      completes: "files",
    }),
    ...dryRunOption,
  },
});
