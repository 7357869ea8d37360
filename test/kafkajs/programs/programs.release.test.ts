import { testPrograms } from "./compare.fixture.ts";

testPrograms({ first: 1, count: 400 });
