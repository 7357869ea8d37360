/** The images of a test cluster. They reach containerd through a folder, because the cluster has no registry. */
import * as fs from "node:fs";
import { run } from "../../../scripts/lib.ts";
import { build, buildah, checked, DEBIAN, NODE } from "../docker/built-image.fixture.ts";
import type { IsolatedHost } from "./isolated-host.fixture.ts";

/** The first container of each pod runs this image, and only holds the pod's namespaces. */
export const PAUSE_IMAGE = "localhost/pause:latest";
export const IMAGES_FOLDER = "images";

async function isBuilt(image: string): Promise<boolean> {
  return (await buildah("images", "--format", "{{.Name}}:{{.Tag}}")).includes(image);
}

/** Leaves the files of a commit in the host's folder of that name, and returns the name of its image. */
export async function buildCommit(host: IsolatedHost, commit: string): Promise<string> {
  const image = `localhost/moldau:${commit}`;
  const folder = host.at(commit);
  fs.mkdirSync(folder);
  const unpack = ["-o", "pipefail", "-c", 'git archive "$0" | tar -x -C "$1"', commit, folder];
  checked(unpack, await run("bash", unpack));
  // The commit names an older Node, of which there is no image here. Today's Node needs one more library.
  const library = "COPY --from=build /usr/lib/libatomic.so.1 /usr/lib/\n";
  fs.appendFileSync(`${folder}/docker/Dockerfile`, library);
  if (!(await isBuilt(image))) await build(folder, `--from=${NODE}`, `--tag=${image}`);
  return image;
}

export async function exportImages(host: IsolatedHost, images: readonly string[]): Promise<void> {
  if (!(await isBuilt(PAUSE_IMAGE))) {
    const folder = host.at("pause");
    fs.mkdirSync(folder);
    fs.writeFileSync(`${folder}/Dockerfile`, `FROM ${DEBIAN}\nCMD ["sleep", "infinity"]\n`);
    await buildah("build", "--pull=never", "--isolation=chroot", `--tag=${PAUSE_IMAGE}`, folder);
  }
  for (const image of [PAUSE_IMAGE, ...images]) {
    await buildah("push", "--disable-compression", image, `oci:${host.at(IMAGES_FOLDER)}:${image}`);
  }
}
