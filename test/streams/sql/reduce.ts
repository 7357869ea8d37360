import { withOutputs, type Scenario } from "./scenario.ts";
import { runScenario } from "./trial.ts";

const PLAIN_DEPLOYMENT = {
  callbackMs: 0,
  instances: 1,
  liveEvents: 0,
  latencyMs: 0,
  restartAfterMs: undefined,
  staysBusy: false,
} as const;
const PLAIN_TOPIC = {
  partitioner: "murmur2",
  encoding: "first",
  grows: false,
  partitions: 1,
} as const;

/** Removes steps, settings and events from a failing scenario for as long as it still fails. */
export async function reduceScenario(failing: Scenario): Promise<Scenario> {
  let smallest = failing;
  const stillFails = async (candidate: Scenario): Promise<boolean> => {
    const { problems } = await runScenario(candidate);
    if (problems.length > 0) smallest = candidate;
    return problems.length > 0;
  };
  for (const step of failing.steps)
    if (step.operation !== undefined && (await stillFails(withOutputs(failing, [step])))) break;
  for (const [setting, value] of Object.entries(PLAIN_DEPLOYMENT))
    await stillFails({ ...smallest, deployment: { ...smallest.deployment, [setting]: value } });
  for (const [setting, value] of Object.entries(PLAIN_TOPIC)) {
    const topics = smallest.topics.map((input) => ({ ...input, [setting]: value }));
    await stillFails({ ...smallest, topics });
  }
  for (let count = smallest.events.length >> 1; count > 0; count >>= 1) {
    for (let index = 0; index < smallest.events.length;) {
      const events = smallest.events.toSpliced(index, count);
      if (!(await stillFails({ ...smallest, events }))) index += count;
    }
  }
  return smallest;
}
