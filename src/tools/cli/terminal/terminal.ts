import { fstatSync } from "node:fs";
import type { Readable, Writable } from "node:stream";
import { styleText } from "node:util";
import type { HostPlatform } from "../../../common/platform/host-platform.ts";
import { escapeData, escapeMessage } from "./control-characters.ts";
import { inChosenCluster } from "./chosen-cluster.ts";

/** Everything that a command has of the outside world. */
export interface Terminal extends Streams {
  readonly platform: HostPlatform;
}

/** The streams and the environment of a process. */
export interface Streams {
  readonly stdin: Readable & {
    readonly isTTY?: boolean;
    /** In raw mode each key arrives at once, and is not echoed. */
    setRawMode?(raw: boolean): unknown;
  };
  readonly stdout: Writable & {
    readonly isTTY?: boolean;
    readonly columns?: number;
    readonly rows?: number;
    /** The file descriptor, if it is the output of the process. */
    readonly fd?: number;
  };
  readonly stderr: Writable & { readonly isTTY?: boolean };
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Whether to print colours to a stream. NO_COLOR and FORCE_COLOR take precedence over the type of the stream. */
export function wantsColors(terminal: Streams, stream: { readonly isTTY?: boolean }): boolean {
  const { NO_COLOR: no, FORCE_COLOR: force, TERM: term } = terminal.env;
  if (no !== undefined && no !== "") return false;
  if (force !== undefined && force !== "") return force !== "0";
  return stream.isTTY === true && term !== "dumb";
}

/** Whether the output is redirected into a file, and not into another program. */
export function writesToFile({ stdout }: Streams): boolean {
  return stdout.fd !== undefined && fstatSync(stdout.fd).isFile();
}

/** The width of the terminal in columns, or `otherwise` if it is unknown; some terminals then report 0. */
export function widthOf({ stdout }: Streams, otherwise: number): number {
  return stdout.columns === undefined || stdout.columns <= 0 ? otherwise : stdout.columns;
}

/**
 * Writes a message or bytes, and resolves when the stream can take more. A terminal gets control
 * characters in escaped form, so no command can pass on the escape sequences of other users.
 */
export function write(stream: Streams["stderr"], given: string | Uint8Array): Promise<void> {
  const text = typeof given === "string" ? inChosenCluster(stream, given) : given;
  if (stream.isTTY !== true) return writeUnescaped(stream, text);
  const escaped =
    typeof text === "string" ? escapeMessage(text) : escapeData(stream, Buffer.from(text));
  return writeUnescaped(stream, escaped);
}

/** Like {@link write}, for callers that have escaped the text of other users themselves. */
export function writeUnescaped(stream: Writable, text: string | Uint8Array): Promise<void> {
  if (stream.write(text)) return Promise.resolve();
  return new Promise((resolve) => {
    const done = (): void => {
      stream.off("drain", done);
      stream.off("close", done);
      resolve();
    };
    stream.on("drain", done);
    stream.on("close", done);
  });
}

/** Functions that colour a text, or return it unchanged if there are no colours. */
export type Paint = Readonly<Record<Style, (text: string) => string>>;
type Style = "bold" | "dim" | "red" | "green" | "yellow" | "cyan";

export function paintFor(terminal: Streams, stream: { readonly isTTY?: boolean }): Paint {
  const colors = wantsColors(terminal, stream);
  const style =
    (name: Style) =>
    (text: string): string =>
      colors ? styleText(name, text, { validateStream: false }) : text;
  return {
    bold: style("bold"),
    dim: style("dim"),
    red: style("red"),
    green: style("green"),
    yellow: style("yellow"),
    cyan: style("cyan"),
  };
}
