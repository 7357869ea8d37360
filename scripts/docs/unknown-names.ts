/** Compares the names in a page of the manual with those that the product has. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { catalog, loadCommands } from "../../src/tools/cli/command-line/catalog.ts";
import { parseFlags } from "../../src/tools/cli/command-line/command.ts";
import { foreignFlagsOf } from "../../src/tools/cli/command-line/foreign-flags.ts";
import { filesBelow, root } from "../lib.ts";
import {
  camelCaseNames,
  codeSpans,
  dottedNames,
  flagNames,
  moldauCalls,
  scriptLines,
} from "./named-in-manual.ts";

const read = (path: string): string => readFileSync(join(root, path), "utf8");

const nouns = new Set(catalog.flatMap(({ word, also }) => [word, ...also]));
const flagsByCommand = new Map(
  (await Promise.all(catalog.map(loadCommands))).flat().map((command) => {
    const options = [...command.options, ...foreignFlagsOf(command)];
    const flags = options
      .map((option) => parseFlags(option.flags))
      .flatMap(({ name, letter }) => [`--${name}`, `-${letter}`]);
    return [command.name, new Set(flags)];
  }),
);

/** The product's code without comments and tests, because these can repeat a mistake of the manual. */
const productCode = ["src", "docker", "deploy", "examples"]
  .flatMap((folder) => filesBelow(folder, ""))
  .filter((file) => /(?<!\.test|\.fixture)\.(?:tsx?|yaml|tpl)$/.test(file))
  .map((file) => read(file).replaceAll(/^\s*(?:\/\/|\/?\*|#\s).*/gm, ""))
  .join("\n");

const apiNames = new Set(
  filesBelow("docs/reference/api", ".md").flatMap((file) => read(file).match(/\w+/g) ?? []),
);
const productNames = new Set(camelCaseNames(productCode));

/** Every setting is a string in the code that declares it. One file lists the properties of other clients. */
const settingNames = new Set([
  ...(productCode.match(/(?<=["'`])[a-z][a-z\d]*(?:\.[a-z\d]+)+(?=["'`=])/g) ?? []),
  ...dottedNames(read("src/tools/cli/connection/other-property-names.ts")),
]);
const settingWords = new Set([...settingNames].map((name) => name.split(".")[0]));
const SETTING_PREFIX =
  /^(?:rsm\.config|rlmm\.config(?:\.remote\.log\.metadata\.\w+\.client)?|listener\.name\.\w+(?:\.plain|\.oauthbearer)?|schema\.registry)\./;
const MEMBER_ACCESS =
  /^(?:admin|app|broker|consumer|error|kafka|producer|record|tls|transaction)\.(\w+)$/;
const FILE_OR_HOST =
  /\.(?:[cm]?[jt]s|jsonl?|ndjson|yaml|md|properties|env|jks|pem|key|crt|conf|log|csv|sh|com)$/;

const GLOBAL_FLAGS = ["--help", "--help-all", "-h", "--version"];
const allFlags = new Set([
  ...GLOBAL_FLAGS,
  ...[...flagsByCommand.values()].flatMap((flags) => [...flags]),
]);

/** With `publicOnly`, a name that only the implementation has is unknown too. */
export function unknownOptions(page: string, { publicOnly }: { publicOnly: boolean }): string[] {
  return codeSpans(page)
    .flatMap(camelCaseNames)
    .filter((name) => !apiNames.has(name) && (publicOnly || !productNames.has(name)));
}

/** A dotted name counts as a setting if a real setting begins with the same word. */
export function unknownSettings(page: string): string[] {
  return [...codeSpans(page), ...scriptLines(page)].flatMap(dottedNames).filter((name) => {
    const bare = name.replace(SETTING_PREFIX, "");
    if (settingNames.has(name) || settingNames.has(bare) || FILE_OR_HOST.test(name)) return false;
    const member = MEMBER_ACCESS.exec(name)?.[1];
    if (member !== undefined && apiNames.has(member)) return false;
    return bare !== name || settingWords.has(name.split(".")[0]);
  });
}

/** Flags in a call of `moldau` must belong to its command, and flags on their own to any command. */
export function unknownCommandsAndFlags(page: string): string[] {
  const spans = codeSpans(page);
  const lone = spans.filter((code) => code.startsWith("--")).flatMap(flagNames);
  return [
    ...lone.filter((flag) => !allFlags.has(flag)),
    ...[...spans, ...scriptLines(page)].flatMap(moldauCalls).flatMap(unknownInCall),
  ];
}

function unknownInCall(call: string): string[] {
  const [noun = "", verb = ""] = call.split(/\s+/);
  if (!/^[a-z][a-z-]*$/.test(noun) || noun === "help") return [];
  if (!nouns.has(noun)) return [`moldau ${noun}`];
  const flags = flagsByCommand.get(`${noun} ${verb}`) ?? flagsByCommand.get(noun);
  if (flags === undefined && /^[a-z]/.test(verb)) return [`moldau ${noun} ${verb}`];
  return flagNames(call)
    .filter((flag) => !GLOBAL_FLAGS.includes(flag) && !(flags ?? allFlags).has(flag))
    .map((flag) => `moldau ${noun} ${flag}`);
}
