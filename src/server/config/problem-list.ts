import type { BrokerConfig } from "./broker-config.ts";
import type { ConfigProblem } from "./config-error.ts";
import type { BrokerSettingName } from "./settings/broker-settings.ts";

export type Report = (setting: BrokerSettingName, reason: string, remedy: string) => void;

/** An empty list of problems, and the function that adds one with the setting's value and origin. */
export function problemList(
  config: BrokerConfig,
  originOf: (name: string) => string | undefined,
): [ConfigProblem[], Report] {
  const problems: ConfigProblem[] = [];
  const report: Report = (setting, reason, remedy) => {
    const value = config.text(setting) ?? undefined;
    problems.push({ setting, value, origin: originOf(setting), reason, remedy });
  };
  return [problems, report];
}
