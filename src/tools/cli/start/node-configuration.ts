import { resolve } from "node:path";
import { listenerSetting } from "../../../server/config/broker-config.ts";
import { brokerSettingsByName } from "../../../server/config/settings/broker-settings.ts";
import { ConfigError, problemText } from "../../../server/config/config-error.ts";
import {
  DERIVED_LISTENERS,
  readEnvironment,
  type EnvironmentConfig,
} from "../../../server/config/environment.ts";
import type { LoadedConfig } from "../../../server/config/load-broker-config.ts";
import { loadNodeConfig } from "../../../server/config/node-config.ts";
import { isQuoted, parseProperties } from "../../../server/config/properties.ts";
import { TIER } from "../../../server/config/tiering/tier-setting.ts";
import { isFolderPath } from "../../../common/core/bucket-location.ts";
import { readPropertiesText } from "../files/read-file.ts";
import { valueSourcesOf } from "../files/value-sources.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { withPresentPaths } from "../secure/moved-folder.ts";
import { SecureFolder } from "../secure/secure-folder.ts";
import type { StartOptions } from "./start-options.ts";

/** Default data folder. */
export const DATA_FOLDER = "moldau-data";

interface SettingsFile {
  readonly name: string;
  readonly text: string;
}

export interface NodeConfiguration {
  readonly loaded: LoadedConfig;
  readonly environment: EnvironmentConfig;
  /** The same settings, for a node that finds the port of its only voter in use. */
  readonly withoutVoterPort: () => LoadedConfig;
}

/**
 * Reads the configuration of a node from the secure folder, a `server.properties`, `KAFKA_*`
 * variables and flags; later ones take precedence. Throws a {@link Problem} with all mistakes.
 */
export function readNodeConfiguration(
  terminal: Terminal,
  given: string | SettingsFile | undefined,
  options: Partial<
    Pick<
      StartOptions,
      "data" | "port" | "advertised" | "tier" | "set" | "secure-folder" | "development"
    >
  > & {
    /** Takes no settings from variables, as Kafka's tools do. Config providers still see all variables. */
    readonly ignoresVariables?: boolean;
  },
  dataFolder = options.data,
): NodeConfiguration {
  const env: Terminal["env"] = options.ignoresVariables === true ? {} : terminal.env;
  const environment = readEnvironment(env);
  const file = typeof given === "string" ? readSettingsFile(given) : given;
  const port = options.port;
  const advertised = options.advertised;
  const tier = tierOf(options.tier ?? (env["MOLDAU_TIER"]?.trim() || undefined));
  const { set = [], "secure-folder": secure } = options;
  const base = secure === undefined ? undefined : new SecureFolder(secure).settings;
  for (const entry of set) {
    if (!entry.includes("=")) throw usageProblem(`--set takes name=value, not "${entry}"`);
  }
  const load = (ignoresVoterPort: boolean): LoadedConfig =>
    loadNodeConfig({
      sources: valueSourcesOf(terminal),
      dataDirectory: resolve(DATA_FOLDER),
      environment,
      baseFile: base === undefined ? undefined : readSettingsFile(base),
      ...(file === undefined ? {} : { file }),
      flags: {
        set,
        anyControllerPort: options.development === true,
        ignoresVoterPort,
        ...(tier === undefined ? {} : { tier }),
        ...(port === undefined ? {} : { port }),
        ...(dataFolder === undefined ? {} : { data: resolve(dataFolder) }),
        ...(advertised === undefined ? {} : { advertised }),
      },
    });
  try {
    return { loaded: load(false), environment, withoutVoterPort: () => load(true) };
  } catch (thrown) {
    throw thrown instanceof ConfigError ? configProblem(thrown) : thrown;
  }
}

/** The unchecked settings of a file and of the `KAFKA_*` variables. */
export function givenSettings(
  { env }: Terminal,
  file: SettingsFile | undefined,
): Map<string, string> {
  const { texts, origins } = readEnvironment(env).layer;
  return new Map([
    ...(file === undefined ? [] : parseProperties(file.text, file.name)),
    ...[...texts].filter(([name]) => origins?.get(name) !== DERIVED_LISTENERS),
  ]);
}

/** Quotes stay at the start, where the check of the setting finds them. */
function tierOf(text: string | undefined): string | undefined {
  return text !== undefined && isFolderPath(text) && !isQuoted(text) ? resolve(text) : text;
}

function configProblem(error: ConfigError): Problem {
  const [first, ...rest] = error.problems;
  return new Problem("MLD1001", first === undefined ? error.message : problemText(first), {
    remedy: first?.remedy,
    others: rest.map((problem) => ({ message: problemText(problem), remedy: problem.remedy })),
  });
}

/** Reads a `server.properties`; throws a problem for a file without any setting of a broker. */
export function readSettingsFile(file: string): SettingsFile {
  const text = withPresentPaths(file, readPropertiesText(file));
  const names = [...parseProperties(text, file).keys()];
  const isSetting = (name: string): boolean =>
    name === TIER || brokerSettingsByName.has(name) || listenerSetting(name) !== undefined;
  if (names.length === 0 || names.some(isSetting)) return { name: file, text };
  throw usageProblem(
    `${file} has no settings of a broker; it begins with "${names[0]}"`,
    "give a server.properties with lines such as log.dirs=/data",
  );
}
