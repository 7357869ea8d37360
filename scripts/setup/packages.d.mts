// The types of packages.mjs, for its test.
export const BUNDLED_LIBRARIES: readonly string[];
export const TOOLS_FOR_RUNNING: readonly string[];
export function prepareStaging(clone: string, purpose: "running" | "developing"): string;
export function adoptStaging(clone: string, isAddition: boolean): void;
