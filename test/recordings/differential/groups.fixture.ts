import { configCases } from "./cases-configs.fixture.ts";
import { fetchCases } from "./cases-fetch.fixture.ts";
import { metadataCases } from "./cases-metadata.fixture.ts";
import { produceCases } from "./cases-produce.fixture.ts";
import { topicCases } from "./cases-topics.fixture.ts";
import type { Group } from "./scenario.fixture.ts";

/** Everything that is compared, by subject. */
export const groups: readonly Group[] = [
  metadataCases,
  produceCases,
  fetchCases,
  topicCases,
  configCases,
];
