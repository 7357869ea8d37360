import { test } from "node:test";
import { growAndShrink } from "./grow-and-shrink.fixture.ts";

test("a cluster of Apache Kafka grows, replaces a dead node and shrinks with interrupted commands, and loses nothing", (context) =>
  growAndShrink("kafka", context));
