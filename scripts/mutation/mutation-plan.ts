/** The environment variable that gives a test process its {@link MutationPlan}, as JSON. */
export const PLAN_VARIABLE = "MOLDAU_MUTATION";

export interface MutationPlan {
  /** The folder with the switched sources, at their paths in the clone. */
  readonly folder: string;
  /** The mutant that is switched on. Without one, the process reports which mutants its tests reach. */
  readonly active?: { readonly id: string; readonly cpuMsMax: number };
}

/** Marks a reached mutant whose code runs while its module loads. Only the first file of a process reaches it. */
export const AT_LOAD = "at load ";
