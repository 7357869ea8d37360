import { specsOf, type Example } from "./command.ts";
import { connectionProperties, recordProperties } from "../connection/properties.ts";
import type { HelpPage } from "./parse.ts";
import { connectionOptions } from "./common-options.ts";

interface Block {
  readonly title?: string;
  readonly text?: string;
  readonly terms?: readonly (readonly [term: string, about: string])[];
  readonly examples?: readonly Example[];
}

interface Page {
  readonly title: string;
  readonly blocks: readonly Block[];
}

const connection: Page = {
  title: "Connecting to a cluster",
  blocks: [
    {
      text:
        "If a property is given several times, this order counts: options of the command, -X, --command-config, " +
        "--profile, environment variables, any other profile. With --profile, the variables for the address, the login " +
        "and the registry are ignored. Any other profile is ignored if you give another address.",
    },
    {
      title: "Options",
      terms: specsOf(connectionOptions).map(({ flags, about }) => [flags, about]),
    },
    {
      title: "Environment",
      terms: [
        ["MOLDAU_BOOTSTRAP", "same as --bootstrap"],
        ["MOLDAU_PROFILE", "the profile to use without --profile"],
        ["MOLDAU_USER", "same as --user"],
        ["MOLDAU_PASSWORD", "the password of the user"],
        ["MOLDAU_TIER", "same as --tier of moldau start"],
        ["MOLDAU_MONITOR", "same as --monitor of moldau start"],
        ["MOLDAU_APPLY", "same as --apply of moldau start"],
        ["MOLDAU_CONSOLE", "same as --console of moldau start"],
        ["MOLDAU_SCHEMA_REGISTRY", "same as --schema-registry of moldau start"],
        ["MOLDAU_CONSOLE_URL", "same as --console-url and --public-url"],
        ["MOLDAU_CONSOLE_LOGIN", "same as --console-login and --login"],
        ["MOLDAU_CONSOLE_ALLOW_HTTP", "true: same as --console-allow-http and --allow-http"],
      ],
    },
    {
      title: "Properties of -X, --command-config and profiles",
      text: "The names of Java's clients and of librdkafka. Files can have other names too; -X refuses them.",
      terms: Object.entries(connectionProperties).map(([name, { about, values }]) => [
        name,
        values === undefined ? about : `${about}: ${values.join(", ")}`,
      ]),
    },
    {
      title: "Properties of producers and consumers",
      text: "For produce, replay, consume and tail. Flags take precedence.",
      terms: Object.entries(recordProperties).map(([name, { about, values }]) => [
        name,
        values === undefined ? about : `${about}: ${values.join(", ")}`,
      ]),
    },
    {
      title: "Examples",
      examples: [
        ["moldau topic list -b kafka:9092", "no encryption, no login"],
        [
          "MOLDAU_PASSWORD=… moldau topic list -b kafka:9093 --tls --ca ca.pem --user ada",
          "TLS, and a login with SCRAM-SHA-512",
        ],
        ["moldau topic list -b kafka:9093 --cert me.pem --cert-key me.key", "mutual TLS"],
        ["moldau topic list --command-config client.properties", "like Kafka's own tools"],
        ["moldau profile create prod -b kafka:9093 --tls --user ada --use", "save it as a profile"],
      ],
    },
  ],
};

const output: Page = {
  title: "Output of commands",
  blocks: [
    {
      text:
        "On a terminal you get tables, in a pipe one JSON object per line (ndjson). Results go to stdout; progress, " +
        "questions and errors go to stderr. Colours are for terminals; NO_COLOR and FORCE_COLOR change that.",
    },
    {
      title: "Formats of -o",
      terms: [
        ["table", "a table that fits the terminal"],
        ["wide", "a table with more columns, and no truncated values"],
        ["json", "an array, or an object if there is always just one"],
        ["ndjson", "one object per line"],
        ["yaml", "YAML"],
        ["csv", "RFC 4180, with a header and exact values"],
        ["spreadsheet", "CSV in which text never becomes a formula"],
        ["id", "only the names, for xargs"],
      ],
    },
    {
      title: "More",
      terms: [
        ["--schema", "print the fields as TypeScript, or as JSON Schema with -o json"],
        ["--template", "print each item with a template: moldau help template"],
      ],
    },
    {
      title: "Exit codes",
      terms: [
        ["0", "done"],
        ["1", "failed"],
        ["2", "wrong usage"],
        ["3", "not found"],
        ["4", "not authorised"],
        ["5", "partly done"],
        ["124", "timed out"],
        ["130", "Ctrl-C or Ctrl-D at a question"],
      ],
    },
    {
      title: "Examples",
      examples: [
        ["moldau topic list -o id | xargs moldau topic describe", "names for another command"],
        ["moldau topic list | jq -r 'select(.partitions > 10).topic'", "ndjson in a pipe"],
        ["moldau topic list --schema", "list the fields"],
      ],
    },
  ],
};

const template: Page = {
  title: "Templates: --template",
  blocks: [
    {
      text:
        "A template is printed once per item. %{field} is a field of --schema, with dots for nested fields: " +
        "%{configs.retention.ms.value}. %% is a percent sign, and \\n \\t \\r \\0 \\e \\\\ \\xHH are characters. A new line " +
        "follows unless the template ends with such a character; \\c at the end also prevents it.",
    },
    {
      title: "Short forms for records (as in kcat; %s is also the value)",
      terms: [
        ["%k %v %s", "key; value; value"],
        ["%t %p %o", "topic, partition, offset"],
        ["%T", "timestamp, in milliseconds since 1970"],
        ["%h", "headers, as name=value,name=value"],
        ["%K %S", "length of key and value in bytes; -1 for null"],
        ["%R", "length of the value as a 32-bit number, big endian"],
        ["%{key:hex}", "key or value as hex, base64, json (a JSON string) or text"],
        ["%{time}", "timestamp as 2026-01-31T12:00:00.000Z"],
        ["%{header:name}", "the last header with this name"],
        ["%{valueSchema}", "format and version of its schema; also keySchema"],
        ["%{epoch}", "leader epoch of the batch"],
      ],
    },
    {
      title: "Examples",
      examples: [
        ["moldau consume orders -t '%p/%o %k: %v'", "partition, offset, key and value"],
        ["moldau consume orders -t '%{time}\\t%{header:trace}\\t%{value:base64}'", "columns"],
        ["moldau topic list --template '%{topic} %{partitions}'", "for any list"],
      ],
    },
  ],
};

export const helpPages: Readonly<Record<HelpPage, Page>> = { connection, output, template };
