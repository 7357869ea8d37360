/** `moldau/streams`: stateful stream processing, exactly once. */
import "../../common/core/node-version.ts";
import "../client/package-copies/shared-classes.ts";
import "./shared-classes.ts";
export type { ErrorPolicy, StreamsOptions } from "./topology/options.ts";
export { streams, type App } from "./app.ts";
export type { DroppedRecord } from "./task/contract.ts";
export { StepError } from "./task/failure.ts";
export {
  testStreams,
  type StreamsTest,
  type StreamsTestOptions,
  type TestInput,
} from "./testing/test-streams.ts";
export type {
  Cell,
  Fold,
  FoldMeta,
  GlobalTable,
  JoinWindow,
  KeyedFold,
  KeyInput,
  Meta,
  ProcessSteps,
  Queryable,
  RowMeta,
  SinkOptions,
  SinkTopic,
  SourceOptions,
  Sources,
  SourceTopic,
  Stream,
  Sync,
  Table,
  TextKey,
  TimeInput,
  Windowed,
  WindowedStream,
  WindowedTable,
  WindowResult,
} from "./topology/api.ts";
export type { ListState, MapKey, MapRange, MapState } from "./topology/collections.ts";
export type {
  StepDescription,
  StepKind,
  StepSettings,
  TopologyDescription,
} from "./topology/description.ts";
export {
  calendar,
  hopping,
  session,
  sliding,
  tumbling,
  type CalendarWindows,
  type HoppingWindows,
  type SessionWindows,
  type SlidingWindows,
  type Windows,
} from "./topology/windows.ts";
export { ProgramRefused } from "./manifest/refusal.ts";
export { StateError } from "./state/state-error.ts";
export type { Running, StartOptions } from "./runtime/start.ts";
export type { EndpointOptions } from "./queries/endpoint.ts";
export type {
  QueryOptions,
  TableQueries,
  TableRow,
  WatchOptions,
  WindowRow,
  WindowsOptions,
} from "./queries/queries.ts";
export { QueryError, type QueryErrorCode } from "./queries/query-error.ts";
