import { testGroups } from "./group-sim.ts";

testGroups(1);
