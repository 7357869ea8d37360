import { messageOf } from "../../../common/core/errors.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { TopicMetadata } from "../cluster/cluster.ts";
import { kafkaError } from "../errors/errors.ts";

/** Tests whether a whole name matches. */
export interface TopicPattern {
  readonly source: string;
  /** Whether brokers know its syntax. */
  readonly isRe2: boolean;
  matches(topic: string): boolean;
}

/**
 * Compiles a pattern in RE2 syntax, as brokers do in the new protocol (KIP-848). Matching takes time linear in the
 * length of the name. The engine is loaded with the first pattern.
 * For other syntax it returns `fallback`, or throws `INVALID_REGULAR_EXPRESSION` without one.
 */
export async function compilePattern(
  source: string,
  group: string,
  fallback?: RegExp,
): Promise<TopicPattern> {
  const { RE2JS } = await import("re2js");
  try {
    const compiled = RE2JS.compile(source);
    return { source, isRe2: true, matches: (topic) => compiled.matches(topic) };
  } catch (thrown) {
    if (fallback !== undefined)
      return { source, isRe2: false, matches: (topic) => fallback.test(topic) };
    throw kafkaError(`group ${group}: "${source}" is not an RE2 pattern: ${messageOf(thrown)}`, {
      code: "INVALID_REGULAR_EXPRESSION",
      errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION,
      context: { group },
      cause: thrown,
      remedy:
        "See https://github.com/google/re2/wiki/Syntax; look-around and back references are not supported.",
    });
  }
}

/** The names that match, without internal topics. */
export function matchingTopics(topics: readonly TopicMetadata[], pattern: TopicPattern): string[] {
  return topics.flatMap(({ name, isInternal }) =>
    name !== null && !isInternal && pattern.matches(name) ? [name] : [],
  );
}
