import { open } from "node:fs/promises";
import { nodeCodeOf } from "../network-error.ts";

/** A backup has credentials, so only the user of the node may read it. */
export const FILE_MODE = 0o600;
export const FOLDER_MODE = 0o700;
/** The store has this file and this folder for itself. They are not objects. */
export const MARKER = ".moldau-bucket";
export const UPLOADS = ".moldau-uploads";

/** `undefined` if there is no such file. */
export async function unlessMissing<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (thrown) {
    if (["ENOENT", "ENOTDIR", "EISDIR"].includes(nodeCodeOf(thrown))) return undefined;
    throw thrown;
  }
}

/** Windows and some network file systems cannot sync a folder. */
export async function syncFolder(path: string): Promise<void> {
  if (process.platform === "win32") return;
  const folder = await open(path, "r");
  try {
    await folder.sync();
  } catch (thrown) {
    if (!["EINVAL", "ENOTSUP"].includes(nodeCodeOf(thrown))) throw thrown;
  } finally {
    await folder.close();
  }
}
