import { parseCommandLine } from "../command-line/parse.ts";
import { FiguresSource } from "../../host/console/insight/figures-source.ts";
import { saveCompiledCode } from "../../../common/platform/node/code-cache/save-code.ts";
import { widenPool } from "../../../common/platform/node/disk-threads.ts";
import { hasOwnAddress, namedFolder, protectionOverrideOf } from "../secure/secured-start.ts";
import { readOptions } from "../command-line/option.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { problemOf } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { STOP, type Ask, type FromNode, type ToNode } from "./cluster-messages.ts";
import { Ending, endSoon } from "./ending.ts";
import { readNodeConfiguration } from "./node-configuration.ts";
import { factsOf } from "./node-facts.ts";
import { makeLogger } from "./node-logger.ts";
import { startOwnNode } from "./own-node.ts";
import { readStartDeclaration } from "./start-declaration.ts";
import { startOptions } from "./start-options.ts";

/**
 * One node of `moldau start --brokers`, in a process of its own. It stops when the starting process says so or ends; a
 * Ctrl-C reaches both, and is left to that process.
 */
export async function runClusterNode(
  terminal: Terminal,
  argv: readonly string[],
): Promise<ExitCode> {
  const parsed = await parseCommandLine(["start", ...argv]);
  if (parsed.kind !== "run") return ExitCode.usage;
  const { args } = parsed;
  const options = readOptions(startOptions, parsed.given);
  if (!options.development) widenPool();
  const ending = new Ending(terminal.platform.clock, ["SIGTERM"]);
  for (const signal of ["SIGINT", "SIGHUP"] as const) process.on(signal, () => undefined);
  process.on("disconnect", () => ending.stop());
  // Set when the node is ready.
  let answers: FiguresSource | undefined;
  process.on("message", (message: ToNode) => {
    if (message === STOP) ending.stop();
    else void reply(message, answers);
  });
  const configuration = readNodeConfiguration(terminal, args[0], options);
  const logger = makeLogger(terminal, options, false, configuration.environment.logLevels);
  const own = {
    configuration,
    logger,
    signal: ending.abort,
    secured: namedFolder(options),
    protectionOverride: protectionOverrideOf(terminal, options),
    hasOwnAddress: hasOwnAddress(terminal, options),
    removesDisconnected: options.development,
  };
  const { monitor } = options;
  const starting = readStartDeclaration(terminal, options, configuration.loaded.config).then(
    (declared) => startOwnNode(terminal, { ...own, monitor, declared }),
  );
  const started = await starting.catch((thrown: unknown) => {
    const { code, message, remedy } = problemOf(thrown);
    tell({ kind: "failed", code, message, remedy });
    return undefined;
  });
  if (started !== undefined) {
    const { hosted, facts } = started;
    answers = new FiguresSource(hosted.node, terminal.platform.processMeter, logger);
    saveCompiledCode();
    tell({ kind: "ready", facts: { ...factsOf(hosted, false), ...facts } });
    await hosted.serveUntil(ending.signal);
  }
  if (process.connected) process.disconnect!();
  endSoon();
  return started === undefined && !ending.abort.aborted ? ExitCode.failed : ExitCode.ok;
}

async function reply(ask: Ask, source: FiguresSource | undefined): Promise<void> {
  tell({ kind: "answer", id: ask.id, answer: await source?.answer(ask.about, ask.question) });
}

function tell(message: FromNode): void {
  // Without the starting process the node stops anyway.
  if (process.connected) process.send?.(message, undefined, undefined, () => undefined);
}
