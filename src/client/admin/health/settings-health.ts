import type { ClusterFacts } from "./cluster-facts.ts";
import { brokersText, checkWith, type HealthCheck, type HealthProblem } from "./health-check.ts";

/**
 * The check `settings`, if brokers differ in a setting that must be equal. It only warns, because the rolling restart that
 * changes such a setting waits for a healthy cluster.
 */
export function settingsHealth({ nodes }: Pick<ClusterFacts, "nodes">): HealthCheck[] {
  const all = nodes.flatMap(({ id, settings }) =>
    (settings?.shared ?? []).map((setting) => ({ ...setting, id })),
  );
  const problems: HealthProblem[] = [];
  const names: string[] = [];
  for (const [name, settings] of Map.groupBy(all, (setting) => setting.name)) {
    const values = Array.from(
      Map.groupBy(settings, ({ value }) => value),
      ([value, of]) => `${value} on ${brokersText(of.map(({ id }) => id))}`,
    );
    if (values.length === 1) continue;
    names.push(name);
    problems.push({
      severity: "warning",
      title: `The nodes differ in ${name}`,
      why: `It is ${values.join(", but ")}, so the behaviour of the cluster depends on the node that does the work.`,
      remedy: `Give ${name} the same value in the server.properties of each node, and restart the changed nodes one at a time.`,
    });
  }
  return problems.length === 0 ? [] : [checkWith("settings", problems, names)];
}
