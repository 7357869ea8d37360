/** A new command or route must get rows in the table, or be listed here. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { allCommands } from "../../src/tools/cli/command-line/catalog.ts";
import { Admin } from "../../src/libraries/client/admin/admin.ts";
import { stateRoutes } from "../../src/tools/console/console-app.ts";
import { ConsoleState } from "../../src/tools/console/state/console-state.ts";
import { silentLogger } from "../../src/common/logging/logger.ts";
import { ConsoleCluster } from "../console/console.fixture.ts";
import { KEEP_NEWER } from "./keep-newer.fixture.ts";
import { CHOSEN } from "./questions.fixture.ts";
import { rowsOf, SINGLE_ROWS } from "./table.fixture.ts";

/** How the declaration of a flag shows that it takes a position, a range or a condition. */
const CHOOSES_RECORDS =
  /<(position|time|offset|comparison|topic-partition@offset)>|--(key-is|text|grep|trace|cause|shift|shift-by|offset-json-file) /;

/** Flags that look like that, but choose no records. */
const OTHER_MEANINGS: Readonly<Record<string, string>> = {
  "produce --timestamp <time>": "is written into the records",
  "record produce --timestamp <time>": "is written into the records",
  "topic restore --at <time>": "chooses a recovery point",
  "group restore --at <time>": "chooses a recovery point",
  "restore --at <time>": "chooses a recovery point",
  "backup forget --before <time>": "chooses recovery points",
  "kafka-transactions abort --start-offset <offset>": "names a transaction",
};

const COMMANDS_WITHOUT_POSITIONS = listOf(`
  dev, produce, topic list, topic describe, topic create, topic alter, topic delete, topic move, topic restore,
  topic resume-cleanup, topic accept-loss, group list, group describe, group restore, group delete,
  group delete-offsets, lag, schema list, schema show, schema register, schema check, schema delete,
  schema restore, schema compatibility, schema types, apply, console, doctor, start, secure, format, backup list, backup now,
  backup forget, backup hold, backup release, backup claim, backup verify, backup copy, restore, record produce,
  streams list, streams describe, streams delete, txn list, txn describe, txn producers, txn hanging, txn abort,
  cluster, cluster describe, cluster features, cluster api-versions, cluster health, cluster scrub,
  cluster balance, cluster moves, cluster cancel, node add, node remove, node replace, config describe,
  config set, config unset, broker list, broker describe, broker add, broker remove, broker configs,
  quorum describe, quorum replication, quorum add, quorum remove, quorum recover, log-dirs, acl list, acl create,
  acl delete, user list, user set, user delete, quota list, quota set, quota unset, token list, token create,
  token renew, token delete, profile create, profile use, profile list, profile show, profile edit,
  profile delete, profile rename, completion, kafka-topics, kafka-console-producer, kafka-configs, kafka-acls,
  kafka-log-dirs, kafka-features describe, kafka-features upgrade, kafka-features downgrade,
  kafka-features disable, kafka-features version-mapping, kafka-metadata-quorum describe,
  kafka-metadata-quorum add-controller, kafka-metadata-quorum remove-controller, kafka-cluster cluster-id,
  kafka-cluster api-versions, kafka-cluster list-endpoints, kafka-cluster unregister,
  kafka-cluster unregister-controller, kafka-transactions list, kafka-transactions describe,
  kafka-transactions describe-producers, kafka-transactions find-hanging, kafka-transactions abort,
  kafka-transactions forceTerminateTransaction, kafka-leader-election, kafka-reassign-partitions,
  kafka-broker-api-versions, kafka-storage format, kafka-storage random-uuid, kafka-groups, kafka-dump-log,
  kafka-producer-perf-test`);

const ROUTES_WITHOUT_POSITIONS = listOf(`
  GET /api/cluster, GET /api/live, GET /api/requests, GET /api/brokers/:name/config,
  PATCH /api/brokers/:name/config, GET /api/nodes, DELETE /api/nodes/:id, POST /api/moves, DELETE /api/moves,
  PUT /api/throttle, POST /api/elections, POST /api/topics, GET /api/topics/:name, DELETE /api/topics/:name,
  POST /api/topics/:name/partitions, GET /api/topics/:name/config, PATCH /api/topics/:name/config,
  GET /api/topics/:name/note, PUT /api/topics/:name/note,
  POST /api/topics/:name/messages, GET /api/groups/:name, DELETE /api/groups/:name, GET /api/groups/:name/history,
  GET /api/groups/:name/config, PATCH /api/groups/:name/config, GET /api/streams, GET /api/streams/:name,
  GET /api/backup, GET /api/backup/activity, POST /api/topics/:name/restore, POST /api/bulk, GET /api/schemas,
  GET /api/topics/:name/schemas, GET /api/schemas/:subject, POST /api/schemas/:subject/versions,
  GET /api/schemas/:subject/versions/:version/outline, POST /api/schemas/:subject/restore,
  POST /api/schemas/:subject/delete, PUT /api/schemas/:subject/compatibility, PUT /api/schema-compatibility,
  GET /api/connectors, GET /api/connectors/:name, GET /api/connector-plugins,
  POST /api/connector-plugins/validate, POST /api/connectors, PUT /api/connectors/:name/config,
  POST /api/connectors/:name/pause, POST /api/connectors/:name/resume, POST /api/connectors/:name/restart,
  POST /api/connectors/:name/tasks/:task/restart, DELETE /api/connectors/:name, GET /api/acls, POST /api/acls,
  GET /api/users, POST /api/users, GET /api/quotas, POST /api/quotas, GET /api/audit, GET /metrics, GET /health`);

/** Methods of the admin client that are about records or offsets, but store or return offsets as they are. */
const METHODS_WITHOUT_POSITIONS = listOf(`
  topicOffsets(), topicOffsetsOf(), groupOffsets(), groupOffsetsOf(), alterGroupOffsets(), deleteGroupOffsets(),
  shareGroupOffsetsOf(), alterShareGroupOffsets(), deleteShareGroupOffsets()`);

const covered = new Set(
  [...rowsOf(CHOSEN), ...rowsOf(CHOSEN, [KEEP_NEWER]), ...SINGLE_ROWS].flatMap(({ rows, covers }) =>
    rows.length > 0 ? covers : [],
  ),
);

function listOf(text: string): string[] {
  return text.split(",").map((name) => name.trim());
}

function assertListed(names: readonly string[], withoutPositions: readonly string[]): void {
  assert.deepEqual(
    names.filter((name) => !covered.has(name)).toSorted(),
    withoutPositions.toSorted(),
    "each needs rows in the table, or is listed in this file as taking no position, range or condition",
  );
}

test("every command has rows, or takes no position, range or condition", async () => {
  const commands = await allCommands();
  assertListed(
    commands.map(({ name }) => name),
    COMMANDS_WITHOUT_POSITIONS,
  );
  const flags = commands
    .filter(({ name }) => !covered.has(name))
    .flatMap(({ name, options }) => options.map((option) => `${name} ${option.flags}`));
  assert.deepEqual(
    flags.filter((flag) => CHOOSES_RECORDS.test(flag)).toSorted(),
    Object.keys(OTHER_MEANINGS).toSorted(),
  );
});

test("every route has rows, or takes no position, range or condition", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka, bootstrap } = cluster;
  const state = new ConsoleState({ kafka, bootstrap, logger: silentLogger, insight: undefined });
  cluster.defer(() => state.close());
  const routes = stateRoutes(state, silentLogger).routes.filter(({ path }) => !path.endsWith("*"));
  assertListed(
    routes.map(({ method, path }) => `${method} ${path}`),
    ROUTES_WITHOUT_POSITIONS,
  );
});

test("every method of the admin client for records or offsets has rows, or takes no position", () => {
  const methods = Object.getOwnPropertyNames(Admin.prototype).map((name) => `${name}()`);
  assertListed(
    methods.filter((name) => /offset|record|letter/i.test(name)),
    METHODS_WITHOUT_POSITIONS,
  );
});
