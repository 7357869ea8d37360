import process from "node:process";

/**
 * Loads a package with native code. Returns `undefined` if it is not there: in a bundle without `node_modules`, on a
 * platform without its binary, or in a runtime that forbids native code. Callers then use JavaScript.
 */
export function nativeModule(name: string): unknown {
  try {
    // A bundler that writes CommonJS leaves `import.meta` empty.
    const url: string | undefined = import.meta.url;
    // webpack would replace an imported `createRequire`, and warn that it cannot follow the arguments.
    return process.getBuiltinModule("node:module").createRequire(url ?? __filename)(name);
  } catch {
    return undefined;
  }
}
