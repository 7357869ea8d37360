const REFUSAL = /Principal = .* is Denied .* based on rule .*/;

/**
 * Kafka asks for the rights to a topic without a name when it does not know the id in a request, and refuses a client that
 * describes all topics each one that it may not see. Refusals to describe a delegation token have its random id.
 */
const INCOMPARABLE =
  /LITERAL: for|for request = (?:DescribeTopicPartitions|DescribeDelegationToken) /;

/** The refusals in the lines of a broker's log. */
export function refusalsIn(lines: readonly string[]): string[] {
  return lines.flatMap((line) => {
    const refusal = REFUSAL.exec(line)?.[0].replace(/ \(kafka\.authorizer\.logger\)$/, "");
    return refusal === undefined || INCOMPARABLE.test(refusal) ? [] : [refusal];
  });
}
