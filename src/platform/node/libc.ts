/** Calls functions of the C library that Node does not offer, through an optional package. */
import process from "node:process";
import { nativeModule } from "../../core/native-module.ts";

/** The packages with the binaries of Koffi, for glibc and musl. Unlike `koffi` itself they have no install script. */
export const KOFFI_PACKAGES: Readonly<Record<string, string>> = {
  x64: "@koromix/koffi-linux-x64",
  arm64: "@koromix/koffi-linux-arm64",
};

type Argument = number | bigint | ArrayBufferView;

export interface NativeFunction {
  (...values: Argument[]): number;
  /** Runs on Node's thread pool. */
  async(...values: [...Argument[], (error: Error | null, result: number) => void]): void;
}

export interface NativeLibrary {
  func(declaration: string): NativeFunction;
}

export interface Koffi {
  /** `null` is the process itself, with its C library. */
  load(path: null): NativeLibrary;
}

/** Returns the function with this declaration in C, or `undefined` without the package. */
export function nativeFunction(declaration: string): NativeFunction | undefined {
  const name = process.platform === "linux" ? KOFFI_PACKAGES[process.arch] : undefined;
  const koffi = name === undefined ? undefined : (nativeModule(name) as Koffi | undefined);
  return koffi?.load(null).func(declaration);
}
