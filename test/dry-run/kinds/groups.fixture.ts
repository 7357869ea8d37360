import type { Kinds } from "./kind.fixture.ts";

export const GROUPS: Kinds = { cluster: {}, kinds: [] };
