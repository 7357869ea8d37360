import type { Kinds } from "./kind.fixture.ts";

export const RESTORES: Kinds = { cluster: {}, kinds: [] };
