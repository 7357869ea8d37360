import { realpathSync, statSync } from "node:fs";
import { hostname } from "node:os";

export interface FileIdentity {
  readonly host: string;
  /** Stays when the file is renamed or its volume is mounted elsewhere, and differs in a copy. */
  readonly file: string;
}

export function identityOfFile(path: string): FileIdentity {
  const { ino, birthtimeNs } = statSync(path, { bigint: true });
  return { host: hostname(), file: `${ino}-${birthtimeNs}` };
}

export function locateFile(path: string): (FileIdentity & { readonly path: string }) | undefined {
  try {
    return { ...identityOfFile(path), path: realpathSync(path) };
  } catch {
    // The users of the file report its failure.
    return undefined;
  }
}
