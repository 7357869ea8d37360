import { Hono } from "hono";
import { messageOf } from "../../common/core/errors.ts";
import type { Disk } from "../../common/platform/disk.ts";
import type { Logger } from "../../common/logging/logger.ts";
import { sleep } from "../../common/platform/waiting.ts";
import { backupRoutes } from "./routes/backup-routes.ts";
import type { ConsoleState } from "./state/console-state.ts";
import { TextStream } from "./http/event-stream.ts";
import { below } from "./clusters/cluster-address.ts";
import type { RecordingConsole } from "./clusters/recording-console.ts";
import { readDryRun } from "./http/dry-run.ts";
import { exchangeOf } from "./http/exchange.ts";
import { problem, refuseChanges, refuseProxies, sameSite, withPolicy } from "./http/guard.ts";
import type { Sharing } from "./http/sharing.ts";
import { healthResponse, whyDown } from "./metrics/health-route.ts";
import { metricLines } from "./metrics/metrics.ts";
import { pollResponses } from "./http/polled-responses.ts";
import { problemOf } from "./http/problem.ts";
import { auditChanges } from "./audit/audit-changes.ts";
import { auditRoutes } from "./routes/audit-routes.ts";
import { deletionRoutes } from "./routes/deletion-routes.ts";
import { clusterRoutes } from "./routes/cluster-routes.ts";
import { connectRoutes } from "./routes/connect-routes.ts";
import { deadLetterRoutes } from "./routes/dead-letter-routes.ts";
import { groupRoutes } from "./routes/group-routes.ts";
import { messageRoutes } from "./routes/message-routes.ts";
import { nodeRoutes } from "./routes/node-routes.ts";
import { noteRoutes } from "./routes/note-routes.ts";
import { schemaRoutes } from "./routes/schema-routes.ts";
import { searchRoutes } from "./routes/search-routes.ts";
import { securityRoutes } from "./routes/security-routes.ts";
import { streamRoutes } from "./routes/stream-routes.ts";
import { topicRoutes } from "./routes/topic-routes.ts";
import { trailRoutes } from "./routes/trail-routes.ts";
import type { BrokerInsight } from "./sampling/broker-insight.ts";
import { sessionRoutes } from "./sessions/session-routes.ts";
import type { UserConsole } from "./sessions/session.ts";
import type { Sessions } from "./sessions/sessions.ts";
import type { ClusterNames, SessionInfo } from "./shared/api.ts";
import { serveFiles } from "./http/static-files.ts";
import { ownLoginOf } from "../../libraries/client/cluster/cluster.ts";
import { shownPlans } from "./http/shown-plans.ts";

const HEALTH_MAX_MS = 2000;
/** Characters of metrics that are written without a pause; formatting them takes about a millisecond. */
const METRICS_PIECE_CHARS = 64 * 1024;

export interface ConsoleAppOptions {
  /** Without logins: the console for everybody. */
  readonly shared?: RecordingConsole<UserConsole>;
  /** With logins: the sessions of the users. */
  readonly sessions?: Sessions;
  /** With several clusters: the one that these routes are for, and all. */
  readonly clusters?: ClusterNames | undefined;
  /** For `/health` of a console with logins. */
  readonly insight?: BrokerInsight | undefined;
  /** Refuses all changes. */
  readonly isReadOnly: boolean;
  readonly disk: Disk;
  /** Folder with the built page. */
  readonly pageFolder: string;
  /** Host names that browsers may use for the console, besides IP addresses and `localhost`. */
  readonly hostNames: readonly string[];
  readonly sharing?: Sharing | undefined;
}

/** The console's HTTP routes. */
export function consoleApp(options: ConsoleAppOptions): Hono {
  const { shared, sessions, clusters, isReadOnly, disk, pageFolder, hostNames } = options;
  const { sharing = {} } = options;
  const cluster = clusters?.current;
  const app = new Hono(below(cluster));
  app.use(withPolicy);
  app.use(sameSite(hostNames, sharing.publicUrl));
  if (sessions === undefined && sharing.login !== "off") app.use(refuseProxies);
  app.use("/api/*", async (context, next) => {
    await next();
    if (!context.res.headers.has("cache-control")) context.header("cache-control", "no-store");
  });
  if (isReadOnly) app.use("/api/*", refuseChanges);
  app.get("/api/clusters", (context) =>
    context.json(clusters ?? ({ current: "", names: [] } satisfies ClusterNames)),
  );
  if (sessions !== undefined) {
    sessionRoutes(app, { sessions, isReadOnly, cluster, sharing });
    // Only a user can ask the cluster, so the state of the console's own brokers decides.
    app.get("/health", async (context) => healthResponse(context, await whyDown(options.insight)));
  } else {
    app.get("/api/session", (context) =>
      context.json({ login: "off", isReadOnly } satisfies SessionInfo),
    );
    if (shared !== undefined) sharedRoutes(app, shared);
  }
  serveFiles(app, disk, pageFolder);
  return app;
}

function sharedRoutes(app: Hono, shared: RecordingConsole<UserConsole>): void {
  for (const path of ["/api/*", "/metrics", "/health"]) {
    app.all(path, async (context) =>
      (await shared.connected()).routes.fetch(context.req.raw, exchangeOf(context)),
    );
  }
  app.onError((error, context) => {
    const { status, body } = problemOf(error);
    return problem(context, status, body);
  });
}

/** The API and the metrics, with the permissions of the state's client. */
export function stateRoutes(state: ConsoleState, logger: Logger, cluster?: string): Hono {
  const app = new Hono(below(cluster));
  if (state.audit !== undefined) app.use("/api/*", auditChanges(state));
  app.use("/api/*", readDryRun);
  app.use("/api/*", shownPlans(state.kafka.cluster.platform.random));
  app.use("/api/*", pollResponses(app, state.kafka.cluster.platform.clock));
  clusterRoutes(app, state);
  nodeRoutes(app, state);
  topicRoutes(app, state);
  noteRoutes(app, state);
  messageRoutes(app, state);
  trailRoutes(app, state);
  searchRoutes(app, state);
  groupRoutes(app, state);
  deadLetterRoutes(app, state);
  streamRoutes(app, state);
  backupRoutes(app, state);
  deletionRoutes(app, state);
  schemaRoutes(app, state);
  connectRoutes(app, state);
  securityRoutes(app, state);
  auditRoutes(app, state);

  app.get("/metrics", () => {
    const out = new TextStream();
    return out.response(
      "text/plain; version=0.0.4; charset=utf-8",
      () => sendMetrics(state, out),
      (why) => `# ${why}\n`,
    );
  });
  app.get("/health", async (context) =>
    healthResponse(context, (await whyDown(state.insight)) ?? (await whyNoAnswer(state))),
  );
  app.all("/api/*", (context) =>
    problem(context, 404, { code: "NOT_FOUND", message: `There is no ${context.req.path}.` }),
  );
  app.onError((error, context) => {
    const { status, body } = problemOf(error, ownLoginOf(state.kafka.cluster)?.user);
    if (status === 500) logger.error("the console failed", { error, path: context.req.path });
    return problem(context, status, body);
  });
  return app;
}

async function whyNoAnswer({ kafka }: ConsoleState): Promise<string | undefined> {
  try {
    await kafka.admin.describeCluster({ timeoutMs: HEALTH_MAX_MS });
    return undefined;
  } catch (thrown) {
    return `the cluster does not answer: ${messageOf(thrown)}`;
  }
}

/** Sends the metrics in pieces and lets the event loop run between them. */
async function sendMetrics(state: ConsoleState, out: TextStream): Promise<void> {
  const { clock } = state.kafka.cluster.platform;
  const unwatch = state.watch();
  try {
    await state.fresh();
    const [brokers, standings] = await Promise.all([
      state.brokersSoon(),
      state.insight?.standings(),
      state.insight?.refresh("scrape"),
    ]);
    const hasController = standings?.some((standing) => standing.hasController);
    let text = "";
    for (const line of metricLines(state, brokers, hasController)) {
      text += line;
      if (text.length < METRICS_PIECE_CHARS) continue;
      await out.write(text);
      text = "";
      if (out.signal.aborted) return;
      await sleep(clock, 0);
    }
    await out.write(text);
  } finally {
    unwatch();
  }
}
