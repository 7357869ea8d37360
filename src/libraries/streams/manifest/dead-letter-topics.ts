import { callOptions } from "../../client/calls/requests/routes.ts";
import { createDeadLetterTopic } from "../../client/retries/create-dead-letter-topic.ts";
import { DeadLetterTopic } from "../../client/retries/dead-letter-topic.ts";
import { sourceTopics } from "./decide-manifest.ts";
import type { Preparation } from "./preparation.ts";
import { verifyAcls } from "./runnable.ts";

/** Creates the missing dead letter topics. A start also refuses those that would reject or lose letters. */
export async function prepareDeadLetterTopics(preparation: Preparation): Promise<void> {
  const { kafka, plan, deadline, replicationFactor, isCheck } = preparation;
  const call = callOptions(deadline);
  for (const name of plan.deadLetterTopics) {
    await createDeadLetterTopic(
      kafka.cluster,
      { name, replicationFactor },
      sourceTopics(plan),
      call,
    );
    if (isCheck === true) continue;
    await verifyAcls(preparation, { read: [], write: [name] });
    await new DeadLetterTopic(kafka.cluster, name).checkKeepsLetters(call);
  }
}
