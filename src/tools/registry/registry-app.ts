import { Hono } from "hono";
import { KafkaError } from "../../libraries/client/errors/errors.ts";
import { moldauVersion } from "../../common/core/version.ts";
import type { Logger } from "../../common/logging/logger.ts";
import { configRoutes, modeRoutes } from "./config-routes.ts";
import { RegistryError } from "./registry-error.ts";
import { routePath } from "./registry-requests.ts";
import { CONTENT_TYPE, refusal } from "./registry-responses.ts";
import type { SchemaRegistry } from "./schema-registry.ts";
import { contextRoutes, schemaRoutes } from "./schema-routes.ts";
import { compatibilityRoutes, subjectRoutes, versionRoutes } from "./subject-routes.ts";

/** The HTTP API of Confluent's schema registry. */
export function registryApp(registry: SchemaRegistry, logger: Logger, clusterId: string): Hono {
  const app = new Hono({ getPath: routePath });
  app.use(async (context, next) => {
    await next();
    const { headers } = context.res;
    if (headers.get("content-type")?.startsWith("application/json") === true) {
      headers.set("content-type", CONTENT_TYPE);
    }
  });
  app.get("/", (context) => context.json({}));
  app.post("/", (context) => context.json({}));
  app.get("/v1/metadata/id", (context) =>
    context.json({
      scope: {
        path: [],
        clusters: { "kafka-cluster": clusterId, "schema-registry-cluster": "schema-registry" },
      },
      id: "",
    }),
  );
  app.get("/v1/metadata/version", (context) =>
    context.json({ version: moldauVersion, commitId: "" }),
  );
  schemaRoutes(app, registry);
  subjectRoutes(app, registry);
  versionRoutes(app, registry);
  compatibilityRoutes(app, registry);
  contextRoutes(app, registry);
  configRoutes(app, registry.log);
  modeRoutes(app, registry.log);
  app.notFound((context) => context.json({ error_code: 404, message: "HTTP 404 Not Found" }, 404));
  app.onError((error, context) => {
    if (error instanceof RegistryError) {
      return context.json({ error_code: error.errorCode, message: error.message }, error.status);
    }
    // The user was deleted or has a new password, and a broker has refused a new connection.
    if (error instanceof KafkaError && error.code === "SASL_AUTHENTICATION_FAILED")
      return refusal(401, "Unauthorized");
    logger.error("the schema registry failed", { error, path: context.req.path });
    return context.json(
      { error_code: 50001, message: `Error in the backend data store: ${error.message}` },
      500,
    );
  });
  return app;
}
