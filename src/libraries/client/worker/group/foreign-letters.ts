import type { ConsumerCore } from "../../consumer/core/consumer-core.ts";
import { readLetterEntry } from "../../failures/letter-headers.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { defaultDeadLetterOf } from "../../failures/retry-policy.ts";

/**
 * A pattern may match the dead letter topic that another worker has created. If it also matches a letter's source, the function would
 * get that record again, and two groups would pass a bad one back and forth forever. Returns the test for such a letter.
 */
export function foreignLetterTest(core: ConsumerCore): (record: ConsumerRecord) => boolean {
  const { cluster, options, selection, deadLetter } = core;
  if (selection.names !== undefined) return () => false;
  const ending = defaultDeadLetterOf("");
  const warned = new Set<string>();
  return (record) => {
    const { topic } = record;
    if (topic === deadLetter || !topic.endsWith(ending)) return false;
    const source = readLetterEntry(record.headers)?.topic;
    if (source === undefined || source === topic || !selection.includes(source, false))
      return false;
    if (!warned.has(topic)) {
      cluster.logger.warn(
        "a pattern matches the dead letters of another group, so the worker skips them",
        {
          group: options.group,
          topic,
          remedy: "Narrow the pattern. To read the letters, name their topic instead.",
        },
      );
    }
    warned.add(topic);
    return true;
  };
}
