/** A file beside `meta.properties` that records how the data is protected. Kafka ignores it. */
import { MoldauError } from "../core/errors.ts";
import type { MetadataImage } from "../metadata/image.ts";
import {
  isProtected,
  protectionInMetadata,
  type ListenerProtection,
  type Protection,
} from "../metadata/protection.ts";
import { writeFileAtomically, type Disk } from "../platform/disk.ts";

const FILE = "protection.json";

/** @throws MoldauError PROTECTION_LOST if the file is damaged */
export function readProtection(disk: Disk, directory: string): Protection | undefined {
  const path = `${directory}/${FILE}`;
  if (disk.status(path) === undefined) return undefined;
  const text = disk.readFile(path).toString();
  try {
    const { authorizer, brokerListeners, controllerListeners } = JSON.parse(text);
    if (
      typeof authorizer === "boolean" &&
      brokerListeners.every(isListener) &&
      controllerListeners.every(isListener)
    ) {
      return { authorizer, brokerListeners, controllerListeners };
    }
  } catch {
    // Invalid JSON is refused below, like any other invalid content.
  }
  throw new MoldauError(`${path} is damaged, so it is unknown how the data was protected`, {
    code: "PROTECTION_LOST",
    remedy: "Check the security settings of the node, and start it once with --reset-protection.",
  });
}

function isListener({ name, tls, authentication }: ListenerProtection): boolean {
  return (
    typeof name === "string" && typeof tls === "boolean" && typeof authentication === "boolean"
  );
}

export function writeProtection(disk: Disk, directory: string, protection: Protection): void {
  const text = `${JSON.stringify(protection, undefined, 2)}\n`;
  writeFileAtomically(disk, `${directory}/${FILE}`, Buffer.from(text));
}

/** Passes the protection of a cluster on to a directory that is restored from its metadata. */
export function inheritProtection(disk: Disk, directory: string, image: MetadataImage): void {
  const protection = protectionInMetadata(image);
  // Without the file, the users of an open cluster would count as a sign of logins.
  if (isProtected(protection) || image.scram.size > 0) writeProtection(disk, directory, protection);
}
