import { testGroupLives } from "./group-life.fixture.ts";

testGroupLives({ first: 2, count: 20 });
