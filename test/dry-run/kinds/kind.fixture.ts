import type { Project } from "../../cli/apply/project.fixture.ts";
import type { FeatureOptions } from "../../console/pairs/features.fixture.ts";

/** A command line in which `@/` stands for the project's folder, or a route with its body. */
export type FrontEnd = string | readonly [route: string, body?: object];

/** One change, and all ways to request it. */
export interface Kind {
  readonly name: string;
  readonly prepare?: (project: Project) => unknown;
  readonly frontEnds: readonly FrontEnd[];
  /** Matches the warnings, one on each line. All front ends must have exactly the same ones. */
  readonly warns: RegExp;
  /** `prepare` restores the state, so every front end makes the change. Otherwise only the last one does. */
  readonly isRepeatable?: boolean;
  /** The real run must report a command that undoes it. The cluster needs `tier`. */
  readonly hasUndo?: boolean;
}

/** Changes that run in their order on one cluster. */
export interface Kinds {
  readonly cluster: FeatureOptions;
  readonly kinds: readonly Kind[];
  /** The names of commands and the patterns of routes that need no row, by reason. */
  readonly withoutRow?: Readonly<Record<string, readonly string[]>>;
}
