import { kafkaErrorOf } from "../../client/errors/errors.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { oauthBearerMessage, refusesToken } from "../../../common/security/sasl/oauth-bearer.ts";
import { SaslError } from "../../../common/security/sasl/sasl-error.ts";
import type { SaslDialogue } from "../../../common/security/sasl/sasl-exchange.ts";
import type { SaslOptions } from "../../../common/security/sasl/sasl-options.ts";
import { addressOf } from "../../../common/wire/address.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import { KafkaJSSASLAuthenticationError } from "../errors/errors.ts";
import { translateError } from "../errors/translate.ts";
import type { Logger } from "../logger.ts";
import type {
  AuthenticationProviderArgs,
  KafkaConfig,
  Mechanism,
  OauthbearerProviderResponse,
} from "./kafka-config.ts";

const LENGTH_BYTES = 4;

/** The fields of all mechanisms. Programs in JavaScript may lack any, and write the mechanism in any letter case. */
interface Credentials extends Partial<Mechanism> {
  readonly username?: string;
  readonly password?: string;
  readonly authorizationIdentity?: string;
  readonly accessKeyId?: string;
  readonly secretAccessKey?: string;
  readonly sessionToken?: string;
  readonly oauthBearerProvider?: () => Promise<OauthbearerProviderResponse>;
}

/** A login with the client's SCRAM, or with a dialogue. */
export interface Login {
  readonly sasl?: SaslOptions;
  readonly dialogue?: SaslDialogue;
}

/**
 * A function of the program has failed during a login. A running client tries again, because an identity provider may
 * be unavailable for a while; `connect` rejects with the program's error, which is the `cause`.
 */
export class ProviderFailure extends SaslError {
  constructor(cause: unknown) {
    super("SASL_TOKEN_UNAVAILABLE", messageOf(cause), { cause, retriable: true });
  }
}

/** Translates the option `sasl`. Throws `KafkaJSSASLAuthenticationError` if it is incomplete. */
export function loginOf(sasl: KafkaConfig["sasl"], logger: Logger): Login {
  if (!sasl) return {};
  const given: Credentials = sasl;
  const need = <Name extends keyof Credentials>(name: Name): NonNullable<Credentials[Name]> => {
    const value = given[name];
    if (value !== undefined && value !== null) return value;
    throw new KafkaJSSASLAuthenticationError(
      `${lackOf(given.mechanism, name)}; the login needs sasl.${name}`,
    );
  };
  const mechanism = need("mechanism").toUpperCase();
  const ofFields = (fields: readonly (string | undefined)[]): Login => {
    const run: SaslDialogue["run"] = async (send) => {
      await send(Buffer.from(fields.join("\0")));
    };
    return { dialogue: { mechanism, run } };
  };
  if (given.authenticationProvider) {
    const named = logger.namespace(`SaslAuthenticator-${mechanism}`);
    return { dialogue: { mechanism, run: withProvider(sasl as Mechanism, named) } };
  }
  switch (mechanism) {
    case "SCRAM-SHA-256":
    case "SCRAM-SHA-512":
      return { sasl: { mechanism, username: need("username"), password: need("password") } };
    case "PLAIN":
      return ofFields([given.authorizationIdentity, need("username"), need("password")]);
    case "AWS":
      return ofFields([
        need("authorizationIdentity"),
        need("accessKeyId"),
        need("secretAccessKey"),
        given.sessionToken,
      ]);
    case "OAUTHBEARER":
      return { dialogue: { mechanism, run: withToken(need("oauthBearerProvider")) } };
    default:
      throw new KafkaJSSASLAuthenticationError(
        `The SASL mechanism ${mechanism} is not built in, so it needs sasl.authenticationProvider`,
      );
  }
}

/** The name of a mechanism in the messages of kafkajs. */
function titleOf(mechanism = ""): string {
  const name = mechanism.toUpperCase();
  return `SASL ${name === "AWS" ? "AWS-IAM" : name.replace("SCRAM-SHA-", "SCRAM SHA")}`;
}

/** The message of kafkajs for a missing field. */
function lackOf(mechanism: string | undefined, field: string): string {
  const title = titleOf(mechanism);
  if (title === "SASL PLAIN") return "SASL Plain: Invalid username or password";
  if (title.includes("SCRAM")) return `${title} authentication: Invalid username or password`;
  return `${title}: Missing ${field === "oauthBearerProvider" ? "OAuth bearer token provider" : field}`;
}

/** Lets the error of a failed login begin as in kafkajs. Returns other errors as they are. */
export function withLoginSentence(error: Error, sasl: KafkaConfig["sasl"]): Error {
  const title = titleOf(sasl?.mechanism);
  if (!(error instanceof KafkaJSSASLAuthenticationError) || error.message.startsWith(`${title}:`))
    return error;
  return new KafkaJSSASLAuthenticationError(`${title} authentication failed: ${error.message}`);
}

/** Asks the provider at each login. Programs written for kafkajs cache their tokens themselves. */
function withToken(provider: () => Promise<OauthbearerProviderResponse>): SaslDialogue["run"] {
  return async (send) => {
    const token = await ofProgram(provider);
    if (typeof token?.value !== "string") {
      throw new SaslError(
        "SASL_OPTIONS",
        "SASL OAUTHBEARER: Invalid OAuth bearer token; sasl.oauthBearerProvider returned no token in value",
      );
    }
    const challenge = await send(oauthBearerMessage(token));
    if (!refusesToken(challenge)) return;
    // The broker sends its error code after this confirmation (RFC 7628).
    await send(Buffer.from([1]));
    throw new SaslError("SASL_TOKEN_REFUSED", "the broker refuses the token");
  };
}

function withProvider(sasl: Mechanism, logger: Logger): SaslDialogue["run"] {
  return (send, where) => {
    const saslAuthenticate: AuthenticationProviderArgs["saslAuthenticate"] = async ({
      request,
      response,
    }) => {
      const message = (await request.encode()).subarray(LENGTH_BYTES);
      const challenge = await send(message).catch((thrown: unknown) => {
        throw translateError(thrown instanceof WireError ? kafkaErrorOf(thrown) : thrown);
      });
      if (!response) return undefined;
      const framed = Buffer.concat([Buffer.alloc(LENGTH_BYTES), challenge]);
      framed.writeInt32BE(challenge.length);
      return response.parse(await response.decode(framed));
    };
    const { host, port } = addressOf(where)!;
    return ofProgram(() =>
      sasl.authenticationProvider({ host, port, logger, saslAuthenticate }).authenticate(),
    );
  };
}

async function ofProgram<T>(call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch (thrown) {
    throw new ProviderFailure(thrown);
  }
}
