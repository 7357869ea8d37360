import type { Declaration } from "../../apply/declaration.ts";
import type { Logger } from "../../logging/logger.ts";

/** The cluster of `moldau dev` or of the test kit. */
export interface DevelopmentCluster {
  readonly brokers: number;
  readonly hasAuthorizer: boolean;
}

/** Makes a file for production work in a small cluster: lowers its replicas, and skips ACLs that nothing would check. */
export function fitDeclaration(
  declaration: Declaration,
  { brokers, hasAuthorizer }: DevelopmentCluster,
  logger: Logger,
): Declaration {
  const topics = declaration.topics.map((topic) =>
    (topic.replicas ?? 0) > brokers ? { ...topic, replicas: brokers } : topic,
  );
  const [first] = declaration.principals;
  if (hasAuthorizer || first === undefined) return { ...declaration, topics };
  logger.warn(`${first.where}: the ACLs are skipped, because the broker has no authorizer`);
  return { ...declaration, topics, principals: [] };
}
