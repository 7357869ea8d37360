/** Turns the specification of a pod into folders, and into the arguments of `podman run`. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import type { ControlPlane } from "./control-plane.fixture.ts";
import type { Pod, Texts, Volume } from "./objects.fixture.ts";

/** Replaces all files of a volume at once, with the links that the kubelet uses for that. */
function project(folder: string, files: Texts, mode: number): void {
  const version = `..${hash("sha1", JSON.stringify(files))}`;
  fs.mkdirSync(join(folder, version), { recursive: true });
  for (const [name, content] of Object.entries(files)) {
    if (!fs.existsSync(join(folder, version, name)))
      fs.writeFileSync(join(folder, version, name), content, { mode });
    if (!fs.readdirSync(folder).includes(name))
      fs.symlinkSync(`..data/${name}`, join(folder, name));
  }
  fs.symlinkSync(version, join(folder, "..new"));
  fs.renameSync(join(folder, "..new"), join(folder, "..data"));
}

/** Writes the current ConfigMaps and Secrets into the volumes of a pod. A deleted object leaves its files. */
export async function updateVolumes(plane: ControlPlane, pod: Pod): Promise<void> {
  for (const { name, configMap, secret } of pod.spec.volumes) {
    const folder = plane.host.at(pod.metadata.uid, name);
    if (configMap !== undefined) {
      const found = await plane.call<{ data: Texts }>("GET", `configmaps/${configMap.name}`);
      if (found !== undefined) project(folder, found.data, configMap.defaultMode);
    } else if (secret !== undefined) {
      const found = await plane.call<{ data: Texts }>("GET", `secrets/${secret.secretName}`);
      if (found === undefined) continue;
      const files = secret.items.map(({ key, path }) => {
        const value = found.data[key] ?? assert.fail(`${secret.secretName} has no ${key}`);
        return [path, Buffer.from(value, "base64").toString()];
      });
      project(folder, Object.fromEntries(files), secret.defaultMode);
    }
  }
}

async function folderOf(plane: ControlPlane, pod: Pod, volume: Volume): Promise<string> {
  let folder = plane.host.at(pod.metadata.uid, volume.name);
  if (volume.persistentVolumeClaim !== undefined) {
    const claim = await plane.get("persistentvolumeclaims", volume.persistentVolumeClaim.claimName);
    folder = plane.host.at(claim.metadata.uid);
    fs.mkdirSync(join(folder, "lost+found"), { recursive: true });
  }
  fs.mkdirSync(folder, { recursive: true });
  fs.chownSync(folder, 0, pod.spec.securityContext.fsGroup);
  fs.chmodSync(folder, 0o2775);
  return folder;
}

/** The downward API, for the name and the labels. A missing label gives an empty string. */
function readField({ metadata }: Pod, path: string): string {
  if (path === "metadata.name") return metadata.name;
  const label = /^metadata\.labels\['(.+)'\]$/.exec(path)?.[1];
  assert.ok(label !== undefined, "a variable must refer to the pod's name or to a label");
  return metadata.labels?.[label] ?? "";
}

async function variablesOf(plane: ControlPlane, pod: Pod): Promise<Texts> {
  const [{ envFrom = [], env = [] }] = pod.spec.containers;
  const variables: Record<string, string> = {};
  for (const { configMapRef } of envFrom) {
    Object.assign(variables, (await plane.get("configmaps", configMapRef.name)).data);
  }
  for (const { name, value, valueFrom } of env) {
    variables[name] = value ?? readField(pod, valueFrom?.fieldRef?.fieldPath ?? "");
  }
  return variables;
}

export async function containerArguments(plane: ControlPlane, pod: Pod): Promise<string[]> {
  const [container] = pod.spec.containers;
  const { fsGroup, runAsUser } = pod.spec.securityContext;
  await updateVolumes(plane, pod);
  const mounts = container.volumeMounts.map(async ({ name, mountPath, readOnly }) => {
    const volume = pod.spec.volumes.find((one) => one.name === name) ?? assert.fail(name);
    return `--volume=${await folderOf(plane, pod, volume)}:${mountPath}:${readOnly ? "ro" : "rw"}`;
  });
  return [
    `--name=${pod.metadata.name}`,
    `--hostname=${pod.metadata.name}`,
    `--group-add=${fsGroup}`,
    ...(runAsUser === undefined ? [] : [`--user=${runAsUser}`, "--passwd=false"]),
    `--cap-drop=${container.securityContext.capabilities.drop.join()}`,
    `--read-only=${container.securityContext.readOnlyRootFilesystem}`,
    "--read-only-tmpfs=false",
    "--image-volume=ignore",
    ...(await Promise.all(mounts)),
    ...Object.entries(await variablesOf(plane, pod)).map((entry) => `--env=${entry.join("=")}`),
    container.image,
    ...container.command,
    ...(container.args ?? []),
  ];
}
