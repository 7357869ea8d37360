import { JsonKeys } from "../keys/json-keys.ts";
import type { KeyForm } from "../keys/key-form.ts";
import { RegistryKeys } from "../keys/registry-keys.ts";
import type { ByteString } from "../state/byte-string.ts";

/** A topic with fewer records says too little about its producers. */
const CONVINCING_RECORDS = 100;

/** Whether equal keys of these sampled topics may have different bytes, and so lie in different partitions. */
export function mayDifferInEncoding(
  form: KeyForm,
  samples: readonly (readonly ByteString[])[],
  meetsOwnKeys: boolean,
): boolean {
  const hasSchema = form instanceof RegistryKeys;
  if (
    (hasSchema || form instanceof JsonKeys) &&
    samples.some(({ length }) => length < CONVINCING_RECORDS)
  )
    return true;
  const styles = new Map<string, string>();
  return samples.flat().some((key) => {
    // The schema id is part of the bytes, so the registry is not needed.
    const identity = hasSchema ? "" : form.identity(key);
    if (typeof identity !== "string") return true;
    const { shape, style } = form.styleOf(key, identity);
    if (!styles.has(shape)) styles.set(shape, style);
    return (
      styles.get(shape) !== style || (meetsOwnKeys && !hasSchema && form.asProducer(key) !== key)
    );
  });
}
