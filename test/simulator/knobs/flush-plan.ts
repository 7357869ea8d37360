import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import type { SeedPlan } from "./seed-plan.ts";

/** Kafka's default, which as a set value turns off the flushes of an only replica. */
const NEVER = "log.flush.interval.messages=9223372036854775807";

/**
 * Decides how a single node flushes. Most strict plans get no setting for it, so the checkers demand of the defaults that no
 * power loss destroys a record, an offset or a transaction. The plans that are not strict behave like Kafka.
 */
export function withFlushesOfSingleNode<Plan extends SeedPlan>(plan: Plan): Plan {
  const { brokerSettings, clients } = plan;
  if (plan.nodeCount > 1 || plan.hasDamage) return plan;
  if (!plan.isStrict) return { ...plan, brokerSettings: [...brokerSettings, NEVER] };
  const random = new SimRandom(plan.seed, "default flushes");
  if (random.chance(0.3)) return plan;
  return {
    ...plan,
    hasDefaultFlushes: true,
    brokerSettings: [
      ...brokerSettings.filter((one) => !one.startsWith("log.flush.interval.")),
      "transaction.state.log.num.partitions=2",
    ],
    clients: {
      ...clients,
      copiers: random.pick([0, 1, 2]),
      topics: clients.topics.map((topic) => {
        const { "flush.messages": _synced, ...configs } = topic.configs;
        return { ...topic, configs };
      }),
    },
  };
}
