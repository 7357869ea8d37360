import type { Kinds } from "./kind.fixture.ts";

export const KAFKA_TOOLS: Kinds = { cluster: {}, kinds: [] };
