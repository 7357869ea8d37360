import type { LogFields, Logger } from "../../logging/logger.ts";

/** For each cluster object without a logger, the messages that it has given as warnings of the process. */
export const processWarnings: WeakMap<object, Set<string>> = new WeakMap();

/** Warns that results may be lost or wrong. A client without a logger gives each message once as a warning of the process. */
export function warnOfLoss(
  cluster: { readonly logger: Logger },
  message: string,
  fields: LogFields,
): void {
  cluster.logger.warn(message, fields);
  const given = processWarnings.get(cluster);
  if (given === undefined || given.has(message)) return;
  given.add(message);
  process.emitWarning(message, {
    type: "MoldauWarning",
    detail: `${JSON.stringify(fields)}\nGive connect a logger to see every such case.`,
  });
}
