import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { versionsText } from "../versions-text.fixture.ts";
import type { Outcome } from "./runner.fixture.ts";

const HEADING = "## ";
const LINE_CHARACTERS_MAX = 800;
const REFUSAL =
  /^Principal = User:\(user\) is Denied operation = (\S+) from host = 127\.0\.0\.1 on resource = (\S+) for request = (\S+) with resourceRefCount = (\d+) based on rule (.*)$/;
const OWN_ACL =
  /MatchingAcl\(acl=StandardAcl\[resourceType=(\w+), resourceName=(\S+), patternType=(\w+), principal=User:\(user\), host=\*, operation=(\w+), permissionType=DENY\]\)$/;

export const ANSWERS_FILE = new URL("answers.txt", import.meta.url);

/** The text of the recording. `../README.md` describes it. */
export function recordingText(outcomes: readonly Outcome[]): string {
  return [...sectionsOf(outcomes)].map(([title, text]) => `${HEADING}${title}\n${text}\n`).join("");
}

/** The sections of the recording, by probe. */
export function recordedSections(): Map<string, string> {
  const [, ...sections] = `\n${readFileSync(ANSWERS_FILE, "utf8")}`.trimEnd().split(`\n${HEADING}`);
  return new Map(
    sections.map((section) => {
      const end = section.indexOf("\n");
      return [section.slice(0, end), section.slice(end + 1)];
    }),
  );
}

/** The outcomes by probe, as text. Versions with the same outcomes are written once. */
export function sectionsOf(outcomes: readonly Outcome[]): Map<string, string> {
  const byProbe = [...Map.groupBy(outcomes, ({ probe }) => probe)];
  return new Map(
    byProbe.map(([title, ofProbe]) => {
      const byVersion = [...Map.groupBy(ofProbe, ({ version }) => version)];
      const byText = Map.groupBy(byVersion, ([, ofVersion]) => outcomesText(ofVersion));
      const parts = [...byText].map(
        ([text, equal]) => `${versionsText(equal.map(([version]) => version))}\n${text}`,
      );
      return [title, parts.join("\n")];
    }),
  );
}

/** Each outcome once, after the users who got it. The largest group comes last, without its names. */
function outcomesText(outcomes: readonly Outcome[]): string {
  const groups = [...Map.groupBy(outcomes, outcomeText)];
  groups.sort(([, a], [, b]) => a.length - b.length);
  const parts = groups.map(([text, group], index) => {
    const isLast = index === groups.length - 1;
    const names = isLast
      ? `the other ${group.length} users`
      : group.map(({ user }) => user).join(" ");
    return `  as ${names}\n${text}`;
  });
  return parts.join("\n");
}

function outcomeText({ user, answer, refusals }: Outcome): string {
  const lines = [answer, ...refusals].map((line) => line.replaceAll(user, "(user)"));
  return lines.map((line) => `    ${shortened(line)}`).join("\n");
}

/** Leaves out the words that all refusals have, and replaces the end of a long answer with a digest. */
function shortened(line: string): string {
  if (line.length <= LINE_CHARACTERS_MAX) {
    return line.replace(REFUSAL, "$3 denies $1 on $2 ($4): $5").replace(OWN_ACL, "ACL $1 $2 $3 $4");
  }
  const digest = createHash("sha256").update(line).digest("hex").slice(0, 16);
  return `${line.slice(0, 200)}… ${line.length} characters, ${digest}`;
}
