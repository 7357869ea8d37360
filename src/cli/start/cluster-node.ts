import { nodeHostPlatform } from "../../platform/node/host-platform.ts";
import { nodePlatform } from "../../platform/node/platform.ts";
import { startNode } from "../../server/node.ts";
import { parseFor } from "../command-line/parse.ts";
import { FiguresSource } from "../../host/console/insight/figures-source.ts";
import { SecureFolder } from "../secure/secure-folder.ts";
import { startSpec } from "../specs/start.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { problemOf } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { STOP, type Ask, type FromNode, type ToNode } from "./cluster-messages.ts";
import { Ending, endSoon } from "./ending.ts";
import { readNodeConfiguration } from "./node-configuration.ts";
import { factsOf } from "./node-facts.ts";
import { makeLogger } from "./node-logger.ts";
import { startProblem } from "./start-problem.ts";

/**
 * One node of `moldau start --brokers`, in a process of its own. It stops when the starting process says so or ends; a
 * Ctrl-C reaches both, and is left to that process.
 */
export async function runClusterNode(
  terminal: Terminal,
  argv: readonly string[],
): Promise<ExitCode> {
  const parsed = parseFor(startSpec, argv);
  if (parsed.kind !== "run") return ExitCode.usage;
  const { options, args } = parsed;
  const ending = new Ending(["SIGTERM"]);
  for (const signal of ["SIGINT", "SIGHUP"] as const) process.on(signal, () => undefined);
  process.on("disconnect", () => ending.stop());
  // Set when the node is ready.
  let answers: FiguresSource | undefined;
  process.on("message", (message: ToNode) => {
    if (message === STOP) ending.stop();
    else void reply(message, answers);
  });
  const { loaded, environment } = readNodeConfiguration(terminal, args[0], options);
  const logger = makeLogger(terminal, options, false, environment.logLevels);
  const { clusterId } = environment;
  const node = await startNode({
    platform: nodePlatform,
    config: loaded.config,
    logger,
    onFatal: (error) => ending.fail(error),
    signal: ending.abort,
    ...(clusterId === undefined ? {} : { clusterId }),
  }).catch((thrown: unknown) => {
    if (ending.abort.aborted) return undefined;
    const { code, message, remedy } = problemOf(startProblem(thrown, loaded.config));
    tell({ kind: "failed", code, message, remedy });
    return undefined;
  });
  if (node !== undefined) {
    answers = new FiguresSource(node, nodeHostPlatform.processMeter, logger);
    const secured = SecureFolder.with(args[0]);
    if (secured !== undefined) {
      const { storeNewUsers } = await import("../secure/store-new-users.ts");
      await storeNewUsers(secured, node, loaded.config);
    }
    tell({ kind: "ready", facts: factsOf(node, loaded.config, false) });
    try {
      await ending.signal;
    } catch (thrown) {
      logger.error("the node failed", { error: thrown });
      await node.close().catch(() => undefined);
      throw thrown;
    }
    await node.close();
  }
  if (process.connected) process.disconnect();
  endSoon();
  return node === undefined && !ending.abort.aborted ? ExitCode.failed : ExitCode.ok;
}

async function reply(ask: Ask, source: FiguresSource | undefined): Promise<void> {
  tell({ kind: "answer", id: ask.id, answer: await source?.answer(ask.about, ask.question) });
}

function tell(message: FromNode): void {
  // Without the starting process the node stops anyway.
  if (process.connected) process.send?.(message, undefined, undefined, () => undefined);
}
