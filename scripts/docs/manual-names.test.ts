import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { filesBelow, root } from "../lib.ts";
import { unknownCommandsAndFlags, unknownOptions, unknownSettings } from "./unknown-names.ts";

/** Names in the manual that belong to other software or to an example, by their owner. */
const FOREIGN_NAMES: Readonly<Record<string, string>> = {
  "Apache Kafka":
    "num.stream.threads org.apache.kafka.producer kafka.authorizer.logger min.isr replication.factor",
  "Apache Kafka's tools":
    "--date-format --transaction-duration-ms --key-distribution --record-key-range --random-seed --warmup-records --topology",
  "AWS's login module": "awsProfileName awsRoleArn awsRoleSessionName",
  benchmarks: "--save --segments --rounds --warm-up --same-process",
  "Confluent's registry": "findTags validateRules metadata.sensitive",
  Debezium:
    "plugin.name topic.prefix interval.handling.mode poll.interval.ms heartbeat.action.query topic.creation.default.partitions topic.creation.default.replication.factor topic.creation.default.cleanup.policy",
  Deno: "--allow-net --allow-env --allow-read --allow-ffi",
  "Docker, Helm and Kubernetes":
    "--cap-drop --no-hooks --force-conflicts --rollback-on-failure --cascade nativeSidecar readinessProbe startupProbe maxUnavailable emptyDir --set-file volumeBindingMode dnsCacheSeconds auth.users apply.file apply.schemas",
  "earlier versions, in the changelog": "reportMessage showKeys",
  esbuild: "--banner",
  Fastify: "handlerTimeout",
  Jest: "useFakeTimers doNotFake nextTick queueMicrotask",
  "Kafka Connect":
    "errors.deadletterqueue.context.headers.enable plugin.path key.converter key.converter.schemas.enable offset.flush.interval.ms offset.storage.file.filename config.storage.replication.factor offset.storage.replication.factor",
  kafkajs: "resolveOffset fromBeginning requestQueue",
  MirrorMaker: "config.properties.exclude replication.policy.class offset.lag.max",
  NestJS: "enableShutdownHooks",
  Node: "--jitless --permission --allow-fs-read --max-old-space-size --max-semi-space-size createRequire globalThis process.exit fs.statfs",
  OpenSSL: "emailAddress",
  Testcontainers:
    "withWaitStrategy withEnvironment withEnv forLogMessage asCompatibleSubstituteFor",
  Vite: "noExternal",
  "zod and valibot": "strictObject toStandardJsonSchema",
};
const foreignNames = new Set(Object.values(FOREIGN_NAMES).flatMap((names) => names.split(" ")));

/** Fields of records and topics in examples, and names with a part that the user chooses. */
const EXAMPLE_NAME = /^(?:record|value|headers|shop|config\.providers|moldau\.deadletter)\./;

/** These pages are generated from the declarations. */
const GENERATED_PAGE = /^docs\/(?:reference\/api\/|internals\/formats)/;

/** These pages name the flags of the repository's scripts, and not those of the product. */
const CONTRIBUTOR_PAGE = /^docs\/internals\/(?:tests|releasing)/;

/** These pages are about the library. The pages about schemas also name fields of the registry, and the API
 * reference lacks the options of kafkajs. */
const LIBRARY_PAGE =
  /^(?:README|docs\/reference\/(?:client|failure|stream)-rules|docs\/(?:start|develop)\/(?!schema|kafkajs-drop-in))/;

const pages = ["README.md", "CHANGELOG.md", "SECURITY.md", "docker/README.md"]
  .concat(filesBelow("docs", ".md").filter((path) => !GENERATED_PAGE.test(path)))
  .filter((path) => !CONTRIBUTOR_PAGE.test(path))
  .map((path) => {
    const text = readFileSync(join(root, path), "utf8");
    // On this page, the first column of each table has the names of kafkajs.
    const isComparison = path.endsWith("moving-from-kafkajs.md");
    return { path, text: isComparison ? text.replaceAll(/^\|.*? \|(?= )/gm, "|") : text };
  });

function assertNoneUnknown(findUnknown: (text: string, path: string) => string[]): void {
  const unknown = pages.flatMap(({ path, text }) =>
    findUnknown(text, path)
      .filter((name) => !foreignNames.has(name) && !EXAMPLE_NAME.test(name))
      .map((name) => `${path}: ${name}`),
  );
  const remedy = "correct these names, or add those of other software to FOREIGN_NAMES";
  assert.equal(unknown.length, 0, `${remedy}:\n${[...new Set(unknown)].join("\n")}`);
}

test("every option that the manual names exists", () => {
  assertNoneUnknown((text, path) => unknownOptions(text, { publicOnly: LIBRARY_PAGE.test(path) }));
});

test("every setting that the manual names exists", () => {
  assertNoneUnknown(unknownSettings);
});

test("every command and flag that the manual names exists", () => {
  assertNoneUnknown(unknownCommandsAndFlags);
});

test("a wrong option is found in a table cell", () => {
  const page = "| token | `async () => ({ value, expiresAtMs })` or `{ value, lifetimeMs }` |";
  assert.deepEqual(unknownOptions(page, { publicOnly: false }), ["expiresAtMs"]);
});

test("a name of the implementation is no option of the library", () => {
  assert.deepEqual(unknownOptions("`isInternalTopic`", { publicOnly: false }), []);
  assert.deepEqual(unknownOptions("`isInternalTopic`", { publicOnly: true }), ["isInternalTopic"]);
});

test("a wrong setting is found in a sentence, in a block and after a prefix", () => {
  const page = [
    "Set `retention.ms` or `retention.days=7` in `server.properties`, or call `admin.ensure`.",
    "```properties\nlog.dirs=/data\nlog.folders=/data\nrsm.config.backup.enabled=true\n```",
  ].join("\n\n");
  const wrong = ["retention.days", "log.folders", "rsm.config.backup.enabled"];
  assert.deepEqual(unknownSettings(page), wrong);
});

test("a wrong command is found, and so is a flag that only another command has", () => {
  const page = [
    "Add `--dry-run` or `--dry` to `moldau topic remove` or `moldau subject list`.",
    "```sh\necho a | moldau produce orders -k ada --unhealthy | head --lines 1\n```",
    "    npm start -- --brokers 3 --nodes 3\n",
  ].join("\n\n");
  assert.deepEqual(unknownCommandsAndFlags(page), [
    "--dry",
    "moldau topic remove",
    "moldau subject",
    "moldau produce --unhealthy",
    "moldau start --nodes",
  ]);
});
