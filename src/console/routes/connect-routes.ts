import type { Context, Hono } from "hono";
import { MoldauError } from "../../core/errors.ts";
import type { Connectors } from "../connect/connectors.ts";
import { BadRequest, object, readBody, text, wholeNumber } from "../http/request.ts";
import type { NewConnector, ConnectorList } from "../shared/connect-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { isDryRun, planned } from "../http/dry-run.ts";

const ACTIONS = ["pause", "resume", "restart"] as const;

/** The connectors of Kafka Connect. */
export function connectRoutes(app: Hono, { connectors }: ConsoleState): void {
  const needed = (): Connectors => {
    if (connectors === undefined) throw new BadRequest("The console has no Connect cluster.");
    if (connectors !== "forbidden") return connectors;
    throw new MoldauError("Connectors are shown to users who may alter the cluster.", {
      code: "CLUSTER_AUTHORIZATION_FAILED",
      remedy: "Connect does not know the users of the cluster, nor their permissions.",
    });
  };
  /** The dry run of an action checks that the connector exists. */
  const planAction = async (context: Context): Promise<Response> => {
    await needed().detail(context.req.param("name") ?? "");
    return planned(context);
  };
  app.get("/api/connectors", async (context) =>
    context.json(
      connectors === undefined
        ? ({ connectors: [] } satisfies ConnectorList)
        : await needed().list(),
    ),
  );
  app.get("/api/connectors/:name", async (context) =>
    context.json(await needed().detail(context.req.param("name"))),
  );
  app.get("/api/connector-plugins", async (context) => context.json(await needed().plugins()));
  app.post("/api/connector-plugins/validate", async (context) => {
    const body = await readBody<{ name: unknown; config: unknown; isNew?: unknown }>(
      context,
      "name",
      "config",
    );
    return context.json(await needed().check(connectorIn(body), body.isNew !== false));
  });
  app.post("/api/connectors", async (context) => {
    const body = await readBody<{ name: unknown; config: unknown }>(context, "name", "config");
    if (isDryRun(context)) return planned(context, await needed().plan(connectorIn(body), true));
    await needed().create(connectorIn(body));
    return context.json({}, 201);
  });
  app.put("/api/connectors/:name/config", async (context) => {
    const { config } = await readBody<{ config: unknown }>(context, "config");
    const connector = connectorIn({ name: context.req.param("name"), config });
    if (isDryRun(context)) return planned(context, await needed().plan(connector, false));
    await needed().configure(connector);
    return context.json({});
  });
  for (const action of ACTIONS) {
    app.post(`/api/connectors/:name/${action}`, async (context) => {
      if (isDryRun(context)) return planAction(context);
      await needed().act(context.req.param("name"), action);
      return context.json({});
    });
  }
  app.post("/api/connectors/:name/tasks/:task/restart", async (context) => {
    const { name, task } = context.req.param();
    const taskId = wholeNumber(task, "task");
    if (isDryRun(context)) return planAction(context);
    await needed().restartTask(name, taskId);
    return context.json({});
  });
  app.delete("/api/connectors/:name", async (context) => {
    if (isDryRun(context)) return planAction(context);
    await needed().delete(context.req.param("name"));
    return context.json({});
  });
}

function connectorIn(body: { readonly name: unknown; readonly config: unknown }): NewConnector {
  const name = text(body.name, "The name");
  const config: Record<string, string | null> = {};
  for (const [key, value] of Object.entries(object(body.config, "The configuration"))) {
    // Connect takes numbers and booleans of JSON too.
    if (typeof value === "object" && value !== null) {
      throw new BadRequest(`${key} must be a string, a number, a boolean or null.`);
    }
    config[key] = value === null ? null : String(value);
  }
  return { name, config };
}
