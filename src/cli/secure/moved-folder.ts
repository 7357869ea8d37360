/**
 * The files of `moldau secure` name certificates by absolute paths, because other clients need
 * them. These functions make the paths follow a folder that was moved or copied.
 */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { SecureFolder } from "./secure-folder.ts";

const CERTIFICATE_PATH = /(location(?:=|": "))([^\n"]{1,4096}-secure)\/(node|authority)\.pem/g;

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

/** Writes the present paths into the settings and the client files. */
export function updatePaths(folder: SecureFolder): void {
  for (const name of readdirSync(folder.path)) {
    if (!/\.(properties|conf|py)$/.test(name)) continue;
    const file = join(folder.path, name);
    const text = readFileSync(file, "utf8");
    const updated = withPresentPaths(file, text);
    if (updated !== text) folder.write(name, updated);
  }
}
