import type { Context, Hono } from "hono";
import { MoldauError } from "../../../common/core/errors.ts";
import type { Connectors } from "../connect/connectors.ts";
import { readBody, wholeNumber } from "../http/request.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { newConnector, type NewConnector, type ConnectorList } from "../shared/connect-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { respondToAction } from "../http/respond.ts";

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
  const act = (context: Context, action: (name: string) => Promise<unknown>): Promise<Response> => {
    const name = context.req.param("name") ?? "";
    return respondToAction(context, {
      check: () =>
        needed()
          .detail(name)
          .then(() => ({})),
      perform: () => action(name).then(() => context.json({})),
    });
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
    const body = await readBody<NewConnector & { isNew?: unknown }>(context, "name", "config");
    return context.json(await needed().check(newConnector(body), body.isNew !== false));
  });
  app.post("/api/connectors", async (context) => {
    const body = await readBody<NewConnector>(context, "name", "config");
    const client = needed();
    return respondToAction(context, {
      check: () => client.plan(newConnector(body), true),
      perform: () => client.create(newConnector(body)).then(() => context.json({}, 201)),
    });
  });
  app.put("/api/connectors/:name/config", async (context) => {
    const { config } = await readBody<{ config: unknown }>(context, "config");
    const connector = newConnector({ name: context.req.param("name"), config });
    const client = needed();
    return respondToAction(context, {
      check: () => client.plan(connector, false),
      perform: () => client.configure(connector).then(() => context.json({})),
    });
  });
  for (const action of ACTIONS) {
    app.post(`/api/connectors/:name/${action}`, (context) =>
      act(context, (name) => needed().act(name, action)),
    );
  }
  app.post("/api/connectors/:name/tasks/:task/restart", (context) => {
    const taskId = wholeNumber(context.req.param("task"), "task");
    return act(context, (name) => needed().restartTask(name, taskId));
  });
  app.delete("/api/connectors/:name", (context) => act(context, (name) => needed().delete(name)));
}
