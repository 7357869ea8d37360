import { computed } from "@preact/signals";
import { possiblePrograms } from "../../../client/admin/stream-programs/program-names.ts";
import { topics } from "./live.ts";

/** The programs of `moldau/streams`, as far as the names of topics tell. */
export const programNames = computed(() => possiblePrograms(topics.value));

/** The stream program that owns an internal topic. */
export function programOfTopic(topic: string): string | undefined {
  return topics.value.get(topic)?.program;
}
