/** Names listed in one sentence; the others are counted. */
const NAMED_MAX = 3;

/** Something that is wrong with a cluster, in sentences for its operator. */
export interface HealthProblem {
  readonly severity: "info" | "warning" | "error";
  readonly title: string;
  readonly why: string;
  readonly remedy: string;
  /** For a node that is down: when it was last seen, in milliseconds since 1970. */
  readonly lastSeenMs?: number;
}

/** The result of one rule. */
export interface HealthCheck {
  readonly check: string;
  readonly status: "ok" | "warning" | "failed" | "unknown";
  readonly detail: string;
  /** The affected partitions, nodes or directories. */
  readonly items: readonly string[];
  /** Empty if the problem of another check explains this one. */
  readonly problems: readonly HealthProblem[];
}

/** A result without affected items. */
export function plainCheck(
  check: string,
  status: HealthCheck["status"],
  detail: string,
): HealthCheck {
  return { check, status, detail, items: [], problems: [] };
}

/** A result whose status and detail follow from its problems. */
export function checkWith(
  check: string,
  problems: readonly HealthProblem[],
  items: readonly string[],
): HealthCheck {
  const status = problems.some(({ severity }) => severity === "error") ? "failed" : "warning";
  const titles = problems.map(({ title }) => title.charAt(0).toLowerCase() + title.slice(1));
  return { check, status, detail: named([...new Set(titles)]), items, problems };
}

export function warnIf(holds: boolean, problem: Omit<HealthProblem, "severity">): HealthProblem[] {
  return holds ? [{ severity: "warning", ...problem }] : [];
}

export function failIf(holds: boolean, problem: Omit<HealthProblem, "severity">): HealthProblem[] {
  return holds ? [{ severity: "error", ...problem }] : [];
}

/** `a, b, c and 4 more`. */
export function named(names: readonly string[]): string {
  const rest = names.length - NAMED_MAX;
  return names.slice(0, NAMED_MAX).join(", ") + (rest > 0 ? ` and ${rest} more` : "");
}

/** `broker 3` or `brokers 2, 3`. */
export function brokersText(ids: readonly number[]): string {
  const sorted = [...new Set(ids)].sort((a, b) => a - b);
  return `${sorted.length === 1 ? "broker" : "brokers"} ${named(sorted.map(String))}`;
}

/** `node 3` or `nodes 2, 3`. */
export function nodesText(nodes: readonly { readonly id: number }[]): string {
  return `${nodes.length === 1 ? "node" : "nodes"} ${named(nodes.map(({ id }) => String(id)))}`;
}
