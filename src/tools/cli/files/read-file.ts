import * as fs from "node:fs";
import { decodeProperties, parseProperties } from "../../../server/config/properties.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { asBuffer, decodeText } from "../../../common/core/text-encoding.ts";
import type { UserFiles } from "../../../common/platform/disk.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";

/** Reads a text file; throws a problem that names the file. */
export function readText(file: string): string {
  return decodeText(readBytes(file), { name: file });
}

/** As {@link readText}, but `-` is standard input. */
export async function readInput(terminal: Terminal, file: string): Promise<string> {
  if (file !== "-") return readText(file);
  const chunks = await Array.fromAsync(terminal.stdin, asBuffer);
  return decodeText(Buffer.concat(chunks), { name: "stdin" });
}

export function readProperties(file: string): Map<string, string> {
  return parseProperties(readPropertiesText(file), file);
}

/** The text of a properties file; throws a problem for JSON and XML. */
export function readPropertiesText(file: string): string {
  const text = decodeProperties(readBytes(file), file);
  const format = otherFormatOf(text);
  if (format === undefined) return text;
  throw usageProblem(
    `${file} is ${format}, not a properties file`,
    "write lines such as name=value",
  );
}

function otherFormatOf(text: string): string | undefined {
  const start = text.trimStart();
  if (/^[{[]\s*["{}\]]/.test(start)) return "JSON";
  if (/^<(?:\?xml|!DOCTYPE|[a-z]+[\s>])/i.test(start)) return "XML";
  return undefined;
}

/** Reads a binary file; throws a problem that names it. */
export function readBytes(file: string): Buffer {
  try {
    return fs.readFileSync(file);
  } catch (thrown) {
    throw unreadable(file, thrown);
  }
}

/** The files of this machine, for modules that read what a user names. */
export const userFiles: UserFiles = {
  readFile: readBytes,
  list: (folder) => fs.readdirSync(folder).sort(),
  status(path) {
    if (!fs.existsSync(path)) return undefined;
    const status = fs.statSync(path);
    const kind = status.isFile() ? "file" : status.isDirectory() ? "directory" : "other";
    return { kind, sizeBytes: status.size, modifiedMs: status.mtimeMs };
  },
};

/** Turns an error of the file system into a problem; returns any other error unchanged. */
export function unreadable(file: string, thrown: unknown, folderRemedy?: string): unknown {
  if (!(thrown instanceof Error && "syscall" in thrown && "code" in thrown)) return thrown;
  const isMissing = thrown.code === "ENOENT" || thrown.code === "ENOTDIR";
  const reason = isMissing
    ? "it does not exist"
    : (READ_ERRORS.get(thrown.code) ?? messageOf(thrown));
  return new Problem("MLD1002", `cannot read ${file}: ${reason}`, {
    exitCode: isMissing ? ExitCode.notFound : ExitCode.failed,
    remedy: thrown.code === "EISDIR" ? folderRemedy : undefined,
    cause: thrown,
  });
}

const READ_ERRORS: ReadonlyMap<unknown, string> = new Map([
  ["EACCES", "permission denied"],
  ["EISDIR", "it is a folder"],
]);
