/** Decides which files of `moldau secure` apply to the start of a node. */
import { resolve } from "node:path";
import type { Protection } from "../../metadata/protection.ts";
import {
  configuredProtection,
  type ProtectionOverride,
} from "../../server/security/protection-guard.ts";
import type { Options } from "../specs/command-spec.ts";
import type { start } from "../specs/start.ts";
import {
  DATA_FOLDER,
  givenSettings,
  readNodeConfiguration,
  readSettingsFile,
  type NodeConfiguration,
} from "../start/node-configuration.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { SecureFolder } from "./secure-folder.ts";

type StartOptions = Options<typeof start>;

export interface SecuredConfiguration {
  readonly configuration: NodeConfiguration;
  /** The folder whose settings lie under those of the user. */
  readonly secured: SecureFolder | undefined;
}

/** Reads `--unprotected` and `--reset-protection`, or their variables. */
export function protectionOverrideOf(
  { env }: Terminal,
  options: StartOptions,
): ProtectionOverride | undefined {
  const isSet = (name: string): boolean => /^\s*(true|1)\s*$/i.test(env[name] ?? "");
  if (options["reset-protection"] || isSet("MOLDAU_RESET_PROTECTION")) return "reset";
  return options.unprotected || isSet("MOLDAU_UNPROTECTED") ? "once" : undefined;
}

/**
 * Reads the configuration over the settings of `moldau secure`, if the data has any. A file or
 * variables with listeners or roles describe the whole node, so they replace these settings.
 */
export function readSecuredConfiguration(
  terminal: Terminal,
  file: string | undefined,
  options: StartOptions,
): SecuredConfiguration {
  // The file may be a pipe, which can be read only once.
  const content = file === undefined ? undefined : readSettingsFile(file);
  const over = (secured: SecureFolder | undefined): SecuredConfiguration => ({
    configuration: readNodeConfiguration(terminal, content, {
      ...options,
      "secure-folder": secured?.path,
    }),
    secured,
  });
  const named = namedFolder(options) ?? SecureFolder.with(file);
  const override = protectionOverrideOf(terminal, options);
  if (named !== undefined || override === "once") return over(named);
  const given = givenSettings(terminal, content);
  const isWholeNode = given.has("listeners") || given.has("process.roles");
  const usual = file === undefined && !isWholeNode ? [options.data ?? DATA_FOLDER] : [];
  const beside = [...usual, dataFolderIn(given, options)]
    .map((data) => SecureFolder.of(data))
    .find(({ exists }) => exists);
  const result = over(isWholeNode ? undefined : beside);
  // The node itself cannot know of a "moldau secure" that ran after its last start.
  if (beside === undefined || override !== undefined) return result;
  const { loaded } = result.configuration;
  const missing = missingMeasures(configuredProtection(loaded.config));
  if (missing.length === 0) return result;
  const settings = SecureFolder.shown(beside.settings);
  // Settings with their own TLS or logins may use only the certificates of the folder.
  if (!missing.includes("TLS") || !missing.includes("authentication")) {
    if (!isWholeNode) return result;
    const message = `your listeners or process.roles replace the settings in ${settings}, so this node has no ${missing.join(" and no ")}`;
    const notices = [
      ...loaded.notices,
      { kind: "without-effect" as const, message, settings: ["listeners", "process.roles"] },
    ];
    return {
      ...result,
      configuration: { ...result.configuration, loaded: { ...loaded, notices } },
    };
  }
  throw new Problem(
    "MLD1026",
    `the data is secured by ${settings}, but the listeners of this start have neither TLS nor authentication`,
    {
      remedy:
        "leave out your own listeners and process.roles, or move them into that file; to open the data on purpose, add --unprotected (MOLDAU_UNPROTECTED=true)",
    },
  );
}

function missingMeasures({
  authorizer,
  brokerListeners,
  controllerListeners,
}: Protection): string[] {
  const listeners = brokerListeners.length > 0 ? brokerListeners : controllerListeners;
  return [
    ...(listeners.some(({ tls }) => tls) ? [] : ["TLS"]),
    ...(listeners.some(({ authentication }) => authentication) ? [] : ["authentication"]),
    ...(authorizer ? [] : ["authorizer"]),
  ];
}

/** The folder of `--secure-folder`. */
export function namedFolder({ "secure-folder": path }: StartOptions): SecureFolder | undefined {
  if (path === undefined) return undefined;
  const folder = new SecureFolder(resolve(path));
  if (folder.exists) return folder;
  throw usageProblem(
    `${path} has no server.properties`,
    'name the folder that "moldau secure" has made, such as moldau-data-secure',
  );
}

/** The first data folder. The settings cannot be loaded yet, because they may be incomplete. */
function dataFolderIn(given: ReadonlyMap<string, string>, { set, data }: StartOptions): string {
  const flag = (name: string): string | undefined =>
    set.findLast((entry) => entry.startsWith(`${name}=`))?.slice(name.length + 1);
  const folders =
    flag("log.dirs") ?? data ?? given.get("log.dirs") ?? flag("log.dir") ?? given.get("log.dir");
  return folders?.split(",")[0]?.trim() ?? DATA_FOLDER;
}
