import { inspect } from "node:util";
import { nodeHostPlatform } from "../../src/platform/node/host-platform.ts";
import { hostConsole, type ConsoleHost } from "../../src/host/console/console-host.ts";
import { insightOf } from "../../src/host/console/insight/broker-insight.ts";
import { connect } from "../../src/client/connect.ts";
import type { Kafka } from "../../src/client/kafka.ts";
import { loadNodeConfig } from "../../src/config/node-config.ts";
import { nodePlatform } from "../../src/platform/node/platform.ts";
import { startNode, type RunningNode } from "../../src/server/node.ts";
import { silentLogger } from "../../src/telemetry/logger.ts";
import { scratchFolder } from "../cli/moldau.fixture.ts";
import { nodeHttp } from "../../src/platform/node/http.ts";
import { RegistryClient } from "../../src/schemas/registry-client.ts";
import { keepsOldRecords } from "../client/target.ts";
import { startTestRegistry } from "../registry/registry.fixture.ts";

/** A broker with its console, set up like in `moldau start`, and a client. */
export interface ConsoleUnderTest {
  readonly node: RunningNode;
  readonly bootstrap: string;
  /** `http://127.0.0.1:PORT`. */
  readonly address: string;
  readonly kafka: Kafka;
  /** Errors that the console has logged. */
  readonly errors: string[];
  close(): Promise<void>;
}

export async function startConsole(
  withInsight = true,
  settings: readonly string[] = [],
  withRegistry = false,
): Promise<ConsoleUnderTest> {
  const scratch = scratchFolder();
  const { config } = loadNodeConfig({
    dataDirectory: scratch.path,
    flags: {
      port: 0,
      set: [
        "group.initial.rebalance.delay.ms=0",
        "offsets.topic.num.partitions=3",
        keepsOldRecords,
        ...settings,
      ],
    },
  });
  const node = await startNode({ platform: nodePlatform, config, logger: silentLogger });
  const bootstrap = `127.0.0.1:${node.port}`;
  const errors: string[] = [];
  const registry = withRegistry ? await startTestRegistry(bootstrap) : undefined;
  const host: ConsoleHost = await hostConsole({
    platform: nodeHostPlatform,
    host: "127.0.0.1",
    port: 0,
    mayMove: false,
    logger: {
      ...silentLogger,
      error: (message, fields) => errors.push(`${message}: ${inspect(fields)}`),
    },
    connect: () => connect(bootstrap, { clientId: "moldau-console" }),
    bootstrap,
    insight: withInsight ? insightOf(node, nodeHostPlatform.processMeter) : undefined,
    registry: registry && new RegistryClient({ url: registry.url }, nodeHttp),
  });
  const kafka = await connect(bootstrap, { clientId: "shop" });
  return {
    node,
    bootstrap,
    address: `http://127.0.0.1:${host.port}`,
    kafka,
    errors,
    async close() {
      await kafka.close();
      await host.close();
      await registry?.close();
      await node.close();
      scratch.remove();
    },
  };
}

/** Repeats a request until its answer meets the condition. */
export async function eventually<T>(
  about: string,
  ask: () => Promise<T>,
  holds: (answer: T) => boolean,
  timeoutMs = 30_000,
): Promise<T> {
  const endMs = Date.now() + timeoutMs;
  for (;;) {
    const answer = await ask();
    if (holds(answer)) return answer;
    if (Date.now() > endMs) throw new Error(`${about}: ${JSON.stringify(answer)?.slice(0, 600)}`);
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/** Reads events of one kind until `isLast` returns true. */
export async function eventsFrom<T>(
  url: string,
  kind: string,
  init: RequestInit,
  isLast: (data: T) => boolean,
): Promise<T[]> {
  const response = await fetch(url, init);
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  if (reader === undefined) throw new Error(`${url} has no events`);
  const found: T[] = [];
  let text = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return found;
    text += value;
    for (let end = text.indexOf("\n\n"); end >= 0; end = text.indexOf("\n\n")) {
      const lines = text.slice(0, end).split("\n");
      text = text.slice(end + 2);
      if (!lines.includes(`event: ${kind}`)) continue;
      const data = JSON.parse(lines.find((line) => line.startsWith("data:"))?.slice(5) ?? "") as T;
      found.push(data);
      if (!isLast(data)) continue;
      await reader.cancel();
      return found;
    }
  }
}
