/**
 * The files of `moldau secure` name certificates by absolute paths, because other clients need
 * them. These functions make the paths follow a folder that was moved or copied.
 */
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { readEditedFile, saveEdits } from "./edited-file.ts";
import { SecureFolder } from "./secure-folder.ts";

const CERTIFICATE_PATH = /(location(?:=|": "))([^\r\n"]{1,4096}-secure)\/(node|authority)\.pem/g;

/** The text of a file, with the present paths if the file is in a folder of `moldau secure`. */
export function withPresentPaths(file: string, text: string): string {
  const folder = new SecureFolder(dirname(resolve(file)));
  return text.replaceAll(
    CERTIFICATE_PATH,
    (whole, setting: string, former: string, name: string) => {
      const present = name === "node" ? folder.node : folder.authority;
      const hasMoved =
        existsSync(present) &&
        (!existsSync(former) || folder.sharesAuthorityWith(new SecureFolder(former)));
      return hasMoved ? setting + present : whole;
    },
  );
}

/** The folder on this machine from which this one was copied, as long as the settings still have its paths. */
export function originalOf(folder: SecureFolder): SecureFolder | undefined {
  const [match] = readEditedFile(folder.settings).matchAll(CERTIFICATE_PATH);
  const former = new SecureFolder(match?.[2] ?? folder.path);
  const isOther = former.exists && realpathSync(former.path) !== realpathSync(folder.path);
  return isOther && folder.sharesAuthorityWith(former) ? former : undefined;
}

/** Writes the present paths into the settings and the client files. */
export function updatePaths(folder: SecureFolder): void {
  for (const name of readdirSync(folder.path)) {
    // macOS leaves binary files whose names begin with "._" in a copied folder.
    if (!/^(?!\._).+\.(properties|conf|py)$/.test(name)) continue;
    const file = join(folder.path, name);
    const text = readEditedFile(file);
    const updated = withPresentPaths(file, text);
    if (updated !== text) saveEdits([{ path: file, text: updated }]);
  }
}
