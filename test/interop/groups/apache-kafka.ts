import type { Group } from "../part.ts";
import { authorizationPart } from "../parts/authorization.ts";
import { damagePart } from "../parts/damage.ts";
import { differentialPart } from "../parts/differential.ts";
import { keyStoresPart } from "../parts/key-stores.ts";
import { loginsPart } from "../parts/logins.ts";
import { refusedLoginsPart } from "../parts/refused-logins.ts";
import { swapBlocksPart } from "../parts/swap-blocks.ts";
import { swapPart } from "../parts/swap.ts";
import { tieringPart } from "../parts/tiering.ts";
import { searchBarPart } from "../parts/search-bar.ts";

/** Moldau's answers and files are compared with those of Apache Kafka. */
export const apacheKafka: Group = [
  refusedLoginsPart,
  keyStoresPart,
  authorizationPart,
  differentialPart,
  loginsPart,
  damagePart,
  tieringPart,
  swapPart({ name: "swap-from-kafka", first: "kafka", second: "moldau" }, [
    "clean stop",
    "kill -9",
  ]),
  swapBlocksPart,
  searchBarPart,
];
