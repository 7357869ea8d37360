import { assert } from "../../../common/core/assert.ts";
import { kind, type AnyKind, type Kind, type Presence } from "../options/kind.ts";
import { isObject, listOf } from "../options/kinds.ts";
import { checkArgument, invalidArgument } from "../options/options.ts";
import { isTypedTopic, type AnyTopic } from "../topics/topic.ts";
import { newTopic, type NewTopic } from "../calls/topics.ts";

export const typedTopic = kind<AnyTopic>("what `topic()` gives", (value, path) =>
  isTypedTopic(value)
    ? undefined
    : {
        message: `${path} is not a topic that topic() has declared`,
        remedy: 'Write topic("orders", { … }).',
      },
);
export const topicToCreate = kind<NewTopic>(newTopic.words, (value, path) =>
  isTypedTopic(value) ? undefined : newTopic.refusal(value, path),
);

/** A list that kafkajs takes in another form, so the remedy shows a correct call. */
export function listAsIn<T>(example: string, item: Kind<T>): Kind<readonly T[]> {
  const list = listOf(item);
  return kind(list.words, (value, path) => {
    const refusal = list.refusal(value, path);
    return refusal && !Array.isArray(value) ? { ...refusal, remedy: `Call ${example}.` } : refusal;
  });
}

type KindOfAny<Arguments> = {
  [Name in keyof Arguments]: Kind<Arguments[Name], Presence>;
}[keyof Arguments];

/**
 * Checks the arguments of a call, with one kind for each in the same order. Throws `INVALID_ARGUMENT` for unknown
 * options and invalid values.
 */
export function check<Arguments extends object>(
  given: Arguments,
  ...kinds: readonly NoInfer<KindOfAny<Arguments>>[]
): void {
  // A wrong argument says more about the mistake than a missing one, so it is reported first.
  const all = [...Object.entries(given).entries()];
  all.sort(([, [, a]], [, [, b]]) => Number(a === undefined) - Number(b === undefined));
  for (const [place, [name, value]] of all) {
    const kindOfIt: AnyKind | undefined = kinds[place];
    assert(kindOfIt !== undefined, "each argument must have a kind");
    // Errors name an option without the name of the argument.
    const inside =
      isObject(value) && !Array.isArray(value) ? kindOfIt.refusal(value, "") : undefined;
    if (inside?.isNear === true) throw invalidArgument(inside);
    checkArgument(kindOfIt, value, name);
  }
}
