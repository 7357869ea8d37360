import { testGroupLives } from "./group-life.fixture.ts";

testGroupLives({ first: 1, count: 1 });
