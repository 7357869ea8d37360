import { testGroups } from "./group-sim.fixture.ts";

testGroups(6);
