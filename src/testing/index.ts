/** `moldau/testing`: a real broker in the process of a test, with faults and a clock that the test controls. */
import "../common/core/node-version.ts";
import "../libraries/client/package-copies/shared-classes.ts";
export type { AnswerOptions, ApiName, ErrorName, Faults, Which, Whom } from "./faults.ts";
export {
  testBroker,
  type TestBroker,
  type TestBrokerOptions,
  type TestClientOptions,
  type TestClock,
} from "./test-broker.ts";
export type { TestRegistry, TestSchemaOptions } from "./test-registry.ts";
export type { TestAcl, TestUser } from "./test-users.ts";
export type { CreateOptions, TopicView } from "./topic-view.ts";
