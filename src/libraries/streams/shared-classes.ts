/** A bundler may give a route that checks these errors another copy of the package than the running program has. */
import { shareClasses } from "../../common/core/package-copies.ts";
import { ProgramRefused } from "./manifest/refusal.ts";
import { QueryError } from "./queries/query-error.ts";
import { StateError } from "./state/state-error.ts";
import { StepError } from "./task/failure.ts";

shareClasses({ ProgramRefused, QueryError, StateError, StepError });
