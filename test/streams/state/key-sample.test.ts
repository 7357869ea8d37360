import { testKeySample } from "./key-sample-check.fixture.ts";

testKeySample("format-1");
