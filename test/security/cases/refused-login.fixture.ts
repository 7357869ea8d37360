import type { Surroundings } from "../../recordings/surroundings.fixture.ts";
import type { Attempt } from "../attempt.fixture.ts";
import type { ListenerName, LoginTarget } from "../target.fixture.ts";

/** What a case needs besides its connection. */
export interface Setting {
  readonly surroundings: Surroundings;
  /** Lets so much time pass. */
  readonly wait: (durationMs: number) => Promise<void>;
  readonly target: LoginTarget;
  /** Delegation tokens of ada. */
  readonly tokens: Readonly<Record<"valid" | "revoked", DelegationLogin>>;
}

export interface DelegationLogin {
  readonly id: string;
  readonly password: string;
}

/** A login, or another use of a port, that must not succeed unless its outcome says so. */
export interface RefusedLogin {
  readonly name: string;
  /** Default: `sasl`. */
  readonly listener?: ListenerName;
  /** Opens the connection itself, with TLS. */
  readonly open?: () => Promise<Attempt>;
  readonly run: (attempt: Attempt, setting: Setting) => Promise<unknown>;
}
