import type { MiddlewareHandler } from "hono";
import { exchangeOf } from "../http/exchange.ts";
import { bodyRead } from "../http/request.ts";
import { problemOf } from "../http/problem.ts";
import type { AuditEntry } from "../shared/audit-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import { describeChange } from "./recorded-changes.ts";

/** Records every request that changes something, also a refused one. */
export function auditChanges({ audit, kafka }: ConsoleState): MiddlewareHandler {
  return async (context, next) => {
    await next();
    const { method, path } = context.req;
    if (audit === undefined || ["GET", "HEAD", "OPTIONS"].includes(method)) return;
    const change = describeChange(method, path, bodyRead(context));
    if (change === undefined) return;
    const { clock } = kafka.cluster.platform;
    await audit.log.append({
      at: new Date(clock.nowMs()).toISOString(),
      cluster: clusterOf(kafka.cluster),
      ...(audit.profile === undefined ? {} : { profile: audit.profile }),
      ...(audit.user === undefined ? {} : { user: audit.user }),
      address: exchangeOf(context).remoteAddress,
      ...change,
      ...(await resultOf(context.res, context.error)),
    });
  };
}

/** Entries of several clusters may be in one log. */
export function clusterOf({ clusterId }: ConsoleState["kafka"]["cluster"]): string {
  return clusterId ?? "";
}

async function resultOf(
  response: Response,
  error: Error | undefined,
): Promise<Pick<AuditEntry, "result" | "code">> {
  // Only the code, since messages may quote what was written.
  if (error !== undefined) return { result: "failed", code: problemOf(error).body.code };
  const type = response.headers.get("content-type") ?? "";
  if (type.startsWith("text/event-stream")) return { result: "started" };
  if (!type.startsWith("application/json")) return { result: response.ok ? "done" : "failed" };
  const answer = (await response.clone().json()) as {
    /** Of an action for several names. */
    readonly results?: readonly { readonly problem?: { readonly code: string } }[];
    /** Reasons of a schema registry. */
    readonly problems?: readonly string[];
    readonly code?: string;
  };
  if (!response.ok) return { result: "failed", code: answer.code ?? String(response.status) };
  if (answer.problems !== undefined && answer.problems.length > 0) {
    return { result: "failed", code: "INCOMPATIBLE_SCHEMA" };
  }
  const { results = [] } = answer;
  const failed = results.flatMap(({ problem }) => problem?.code ?? []);
  const [code] = failed;
  if (code === undefined) return { result: "done" };
  return { result: failed.length === results.length ? "failed" : "partly", code };
}
