import { createHash } from "node:crypto";
import { causeFrom, type Cause } from "../diagnostics/cause.ts";

/** The cause of an error, with a short id that depends on nothing else. So the id stays valid while letters come and go. */
export function identifyCause(error: Cause): Cause & { readonly id: string } {
  const { name, message } = causeFrom(error);
  const id = createHash("sha256").update(`${name}\n${message}`).digest("hex").slice(0, 8);
  return { id, name, message };
}
