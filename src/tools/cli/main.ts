import type { HostPlatform } from "../../common/platform/host-platform.ts";
import type { Parsed } from "./command-line/parse.ts";
import { unusedSettings } from "./connection/unused-settings.ts";
import { CLUSTER_NODE } from "./start/cluster-messages.ts";
import { ExitCode } from "./terminal/exit-code.ts";
import { logProblem, printProblem, problemOf, usageProblem } from "./terminal/problem.ts";
import { write, type Streams, type Terminal } from "./terminal/terminal.ts";
import { printWarnings } from "./terminal/warnings.ts";

/** Runs a command line; resolves with the exit code. */
export async function main(
  streams: Streams,
  argv: readonly string[],
  platform: HostPlatform,
): Promise<ExitCode> {
  const terminal = terminalOf(streams, platform);
  try {
    if (argv[0] === COMPLETE) return await printCompletion(terminal, argv.slice(1));
    refuseMarkedVariable(terminal);
    if (argv[0] === CLUSTER_NODE) {
      const { runClusterNode } = await import("./start/cluster-node.ts");
      return await runClusterNode(terminal, argv.slice(1));
    }
    const { parseCommandLine } = await import("./command-line/parse.ts");
    return await runParsed(terminal, await parseCommandLine(argv), argv);
  } catch (thrown) {
    const problem = problemOf(thrown);
    if (problem.exitCode === ExitCode.interrupted) return problem.exitCode;
    const asJson = wantsJson(terminal, argv);
    if (asJson && argv[0] === "start") logProblem(terminal, problem);
    else printProblem(terminal, problem, asJson);
    return problem.exitCode;
  }
}

function terminalOf(streams: Streams, platform: HostPlatform): Terminal {
  const { stdout, stderr, env } = streams;
  return {
    // Node opens the standard input of a process when it is first read, and most commands never do.
    get stdin() {
      return streams.stdin;
    },
    stdout,
    stderr,
    env,
    platform,
  };
}

/** An `--env-file` may put its byte order mark before the first name, and that variable would have no effect. */
function refuseMarkedVariable({ env }: Terminal): void {
  const name = Object.keys(env).find((one) => /^\ufeff(?:KAFKA|MOLDAU|AWS|CLUSTER)_/.test(one));
  if (name === undefined) return;
  throw usageProblem(
    `the name of the variable ${name.slice(1)} begins with a byte order mark`,
    "save the file of variables as UTF-8 without that mark",
  );
}

/** The scripts of `moldau completion` call this command, with the words of the command line after a `--`. */
const COMPLETE = "__complete";

async function printCompletion(terminal: Terminal, args: readonly string[]): Promise<ExitCode> {
  const { complete, completionText } = await import("./command-line/complete.ts");
  const words = args[0] === "--" ? args.slice(1) : args;
  await write(terminal.stdout, completionText(await complete(terminal, words)));
  return ExitCode.ok;
}

async function runParsed(
  terminal: Terminal,
  parsed: Parsed,
  argv: readonly string[],
): Promise<ExitCode> {
  switch (parsed.kind) {
    case "version": {
      const { moldauVersion } = await import("../../common/core/version.ts");
      await write(terminal.stdout, `${moldauVersion}\n`);
      return ExitCode.ok;
    }
    case "help": {
      const { helpText } = await import("./command-line/help.ts");
      const showsAll = argv.includes("--help-all");
      await write(terminal.stdout, await helpText(terminal, parsed.topic, showsAll));
      return ExitCode.ok;
    }
    case "run": {
      const { spec, args, given, warnings } = parsed;
      await printWarnings(terminal, warnings);
      if (!given.has("schema") || spec.shape === undefined) {
        const exitCode = await spec.run({ terminal, args, options: given });
        await printWarnings(terminal, unusedSettings(terminal, exitCode === ExitCode.ok));
        return exitCode;
      }
      const { printShape } = await import("./output/shape-text.ts");
      const { outputOptions } = await import("./command-line/common-options.ts");
      const format = outputOptions.output.read(given.get("output"), "output");
      await printShape(terminal, spec.shape, format);
      return ExitCode.ok;
    }
  }
}

/** Whether problems are printed as JSON: if the output is, and for `start` if its log is. */
function wantsJson(terminal: Terminal, argv: readonly string[]): boolean {
  const logFormat = argv[0] === "start" ? valueIn(argv, /^--log-format(=|$)/) : undefined;
  const asked = valueIn(argv, /^(-o|--output)(=|$)/) ?? logFormat;
  if (asked !== undefined) return asked === "json" || asked === "ndjson";
  return terminal.stdout.isTTY !== true && terminal.stderr.isTTY !== true && argv[0] === "start";
}

/** The value of an option, also in a command line that cannot be parsed. */
function valueIn(argv: readonly string[], option: RegExp): string | undefined {
  const at = argv.findIndex((arg) => option.test(arg));
  return at < 0 ? undefined : (argv[at]!.split("=")[1] ?? argv[at + 1]);
}
