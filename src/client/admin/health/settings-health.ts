import { hiddenRemedy, hiddenText } from "../../../core/settings/hidden-settings.ts";
import { isDown } from "./broker-health.ts";
import type { ClusterFacts, NodeFacts } from "./cluster-facts.ts";
import {
  brokersText,
  checkWith,
  nodesText,
  plainCheck,
  type HealthCheck,
  type HealthProblem,
} from "./health-check.ts";

interface Finding {
  readonly name: string;
  readonly problem: HealthProblem;
}

/**
 * The check `settings`, if brokers differ in a setting that must be equal, or if a stored value hides a node's own. It only
 * warns, because the rolling restart that changes such a setting waits for a healthy cluster.
 */
export function settingsHealth({
  nodes,
  isLimited,
}: Pick<ClusterFacts, "nodes" | "isLimited">): HealthCheck[] {
  const findings = [...differences(nodes), ...hiddenSettings(nodes)];
  const problems = findings.map(({ problem }) => problem);
  const check = checkWith("settings", problems, [...new Set(findings.map(({ name }) => name))]);
  if (problems.some(({ severity }) => severity !== "info")) return [check];
  // Other checks report a node that is down or late, and a user who may not describe the cluster.
  const unknown = nodes.filter(
    (node) => node.hiddenSettings === undefined && !isDown(node) && node.isReportLate !== true,
  );
  if (unknown.length === 0 || isLimited)
    return problems.length === 0 ? [] : [{ ...check, status: "ok" }];
  const doubt = `not reported by ${nodesText(unknown)}, or this user lacks describe-configs on the cluster`;
  return [{ ...plainCheck("settings", "unknown", doubt), items: check.items, problems }];
}

function differences(nodes: readonly NodeFacts[]): Finding[] {
  const all = nodes.flatMap(({ id, settings }) =>
    (settings?.shared ?? []).map((setting) => ({ ...setting, id })),
  );
  return [...Map.groupBy(all, (setting) => setting.name)].flatMap(([name, settings]) => {
    const values = Array.from(
      Map.groupBy(settings, ({ value }) => value),
      ([value, of]) => `${value} on ${brokersText(of.map(({ id }) => id))}`,
    );
    if (values.length === 1) return [];
    const problem: HealthProblem = {
      severity: "warning",
      title: `The nodes differ in ${name}`,
      why: `It is ${values.join(", but ")}, so the behaviour of the cluster depends on the node that does the work.`,
      remedy: `Give ${name} the same value in the server.properties of each node, and restart the changed nodes one at a time.`,
    };
    return [{ name, problem }];
  });
}

/** Changing a setting in a running cluster is ordinary, so only a stored value that is less safe is a warning. */
function hiddenSettings(nodes: readonly NodeFacts[]): Finding[] {
  const all = nodes.flatMap(({ id, hiddenSettings: found = [] }) =>
    found.map((hidden) => ({ id, hidden, remedy: hiddenRemedy(hidden, id) })),
  );
  const groups = Map.groupBy(all, ({ hidden, remedy }) => hiddenText(hidden, "") + remedy);
  return Array.from(groups.values(), (group): Finding => {
    const { hidden, remedy } = group[0]!;
    const problem: HealthProblem = {
      severity: hidden.risk === undefined ? "info" : "warning",
      title: `A stored value hides ${hidden.own.name}`,
      why: `${hiddenText(hidden, nodesText(group))}.`,
      remedy,
    };
    return { name: hidden.name, problem };
  });
}
