import { resumeBounds } from "../../liveness/bounds.fixture.ts";

export const BOUNDS = {
  takeoverMs: resumeBounds("The relay of an outbox hangs").plainMs,
  forgottenMs: resumeBounds("The only relay of an outbox has dead connections").plainMs,
  unblockedMs: resumeBounds("A lock or a missing synchronous standby").plainMs,
  /** The deadline of `status()`. */
  statusMs: 15_000,
  /** The deadline of a statement, and the next attempt. */
  warningMs: 40_000,
};
