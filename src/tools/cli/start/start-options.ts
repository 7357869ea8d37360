import { PORT_MAX } from "../command-line/common-options.ts";
import {
  allRare,
  choice,
  flag,
  text,
  texts,
  whole,
  fileName,
  type Values,
} from "../command-line/option.ts";
import { warnWith } from "../command-line/flag-rules.ts";
import { maskOptions } from "../console/mask-options.ts";

export const BROKERS_MAX = 99;

/** With less, the console and the schema registry could not do their ordinary work. */
export const CONSOLE_MEMORY_MB_MIN = 256;

const OF_THE_CONSOLE = `--console-url --console-login --console-allow-http --console-read-only --console-connect
  --console-mask --console-mask-file --console-unmask-for --console-oidc --console-lag-limit`;

const masks = maskOptions("the console hides");

const nodeOptions = {
  brokers: whole({
    takes: "count",
    min: 1,
    max: BROKERS_MAX,
    about: "start a cluster of this many brokers, each a process",
  }),
  port: whole({
    short: "p",
    takes: "port",
    min: 0,
    max: PORT_MAX,
    about: "port for clients (default: 9092; 0 for any free port)",
  }),
  advertised: text({
    takes: "host[:port]",
    about: "address for clients on other machines; listens on all interfaces",
  }),
  set: texts({ short: "s", takes: "name=value", about: "a setting, by its name in Kafka" }),
  apply: fileName({
    about: "create the missing topics, schemas and ACLs of a file for moldau apply",
  }),
  "ready-file": text({ takes: "path", about: "write a JSON file once the broker is ready" }),
  "log-level": text({
    takes: "level",
    about: "silent, error, warn, info, debug or trace (default: warn on a terminal, else info)",
  }),
  console: text({
    takes: "address",
    about: "on (default: 127.0.0.1:8080, or a free port), off, a port, or host:port",
    rules: [warnWith(OF_THE_CONSOLE, "--console=off")],
  }),
  "schema-registry": text({
    takes: "address",
    about: "serve a schema registry: on (127.0.0.1:8081), off (default), a port, or host:port",
  }),
};

const productionOptions = {
  tier: text({
    takes: "bucket",
    about: "keep older records and a backup in s3://bucket/prefix, or in a folder",
  }),
  monitor: text({
    takes: "address",
    about: "serve probes and metrics: on (127.0.0.1:9404), off (default), a port, or host:port",
  }),
  "log-format": choice({
    takes: "format",
    of: ["json", "text"],
    about: "text or json (default: text on a terminal)",
  }),
};

const protectionOptions = {
  "secure-folder": text({
    takes: "folder",
    about: "the files of moldau secure (default: the folder DATA-secure beside the data)",
    completes: "files",
  }),
  unprotected: flag({
    about: "open secured data without its TLS, logins or ACLs, for this start only",
    rules: [warnWith("--unprotected", "--reset-protection")],
  }),
  "reset-protection": flag({
    about: "accept settings with less protection than the data had, from now on",
  }),
  "own-address": flag({ about: "let a read-only copy advertise an address of its original" }),
};

const consoleOptions = {
  "console-url": text({
    takes: "url",
    about: "public address of the console behind a proxy; requires logins",
  }),
  "console-login": choice({
    takes: "mode",
    of: ["required", "off"],
    about: "required, or off to let every visitor use the console",
  }),
  "console-allow-http": flag({ about: "the console accepts passwords over plain HTTP" }),
  "console-read-only": flag({ about: "the console refuses all changes" }),
  "console-connect": text({
    takes: "url",
    about: "the console shows the connectors of Kafka Connect",
  }),
  "console-mask": masks.mask,
  "console-mask-file": masks["mask-file"],
  "console-unmask-for": masks["unmask-for"],
  "console-oidc": fileName({
    about: "users of the console log in at an identity provider: JSON with issuer and client_id",
  }),
  "console-lag-limit": text({
    takes: "limits",
    about: "warn of groups further behind, such as 30m or billing=1h,web=5m (default: 10m)",
  }),
  "console-memory-mb": whole({
    takes: "megabytes",
    min: CONSOLE_MEMORY_MB_MIN,
    about: "memory limit of the process of console and schema registry (default: up to 1024)",
  }),
};

export const devOptions = {
  ...nodeOptions,
  ...allRare({ ...productionOptions, ...protectionOptions, ...consoleOptions }),
};

export const startOptions = {
  data: text({ short: "d", takes: "folder", about: "data folder (default: ./moldau-data)" }),
  development: flag({ about: "marks a node that moldau dev has started", hidden: true }),
  ...nodeOptions,
  ...productionOptions,
  ...allRare({ ...protectionOptions, ...consoleOptions }),
};

export type StartOptions = Values<typeof startOptions>;
