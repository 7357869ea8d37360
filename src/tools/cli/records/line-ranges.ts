/** Lines of an input, written as `2,5-9,2:40-`. They are spans whose partition is the number of the file, from 1. */
import {
  isInSpans,
  parseSpans,
  spansText,
  type OffsetSpans,
} from "../../selection/offset-spans.ts";
import { usageProblem } from "../terminal/problem.ts";

export function parseLines(text: string | undefined): OffsetSpans | undefined {
  try {
    return text === undefined ? text : parseSpans(text.replaceAll(/(?<=^|,)(?![^,]*:)/g, "1:"));
  } catch {
    throw usageProblem(`--lines takes ranges such as 2,5-9,40-, not "${text}"`);
  }
}

export function linesText(lines: OffsetSpans): string {
  return spansText(lines).replaceAll(/(?<=^|,)1:/g, "");
}

export function isChosenLine(lines: OffsetSpans | undefined, line: number, file = 1): boolean {
  return lines === undefined || isInSpans(lines, { partition: file, offset: line });
}
