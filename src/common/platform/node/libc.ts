/** Calls functions of the C library that Node does not offer, through an optional package. */
import process from "node:process";
import { nativeModule } from "../../core/native-module.ts";

/** The packages with the binaries of Koffi, for glibc and musl. Unlike `koffi` itself they have no install script. */
export const KOFFI_PACKAGES: Readonly<Record<string, string>> = {
  x64: "@koromix/koffi-linux-x64",
  arm64: "@koromix/koffi-linux-arm64",
};

/** All functions that Moldau calls, by the names of their system calls. `deploy/systemd/moldau.service` must allow each. */
export const SYSTEM_CALLS = {
  close: "int close(int)",
  fallocate: "int fallocate(int, int, long, long)",
  fcntl: "int fcntl(int, int, int)",
  memfd_create: "int memfd_create(void *, unsigned int)",
  mincore: "int mincore(long, size_t, void *)",
  mmap: "long mmap(long, size_t, int, int, int, long)",
  munmap: "int munmap(long, size_t)",
  sendfile: "long sendfile(int, int, void *, size_t)",
  sendto: "long send(int, void *, size_t, int)",
  socketpair: "int socketpair(int, int, int, void *)",
} as const;

/** This type keeps the list complete. `getpagesize` makes no system call. */
type Declaration = (typeof SYSTEM_CALLS)[keyof typeof SYSTEM_CALLS] | "int getpagesize()";

type Argument = number | bigint | ArrayBufferView;

export interface NativeFunction {
  (...values: Argument[]): number;
  /** Runs on Node's thread pool. */
  async(...values: [...Argument[], (error: Error | null, result: number) => void]): void;
}

export interface NativeLibrary {
  func(declaration: Declaration): NativeFunction;
}

export interface Koffi {
  /** `null` is the process itself, with its C library. */
  load(path: null): NativeLibrary;
}

/** Returns the function with this declaration in C, or `undefined` without the package. */
export function nativeFunction(declaration: Declaration): NativeFunction | undefined {
  const name = process.platform === "linux" ? KOFFI_PACKAGES[process.arch] : undefined;
  const koffi = name === undefined ? undefined : (nativeModule(name) as Koffi | undefined);
  return koffi?.load(null).func(declaration);
}
