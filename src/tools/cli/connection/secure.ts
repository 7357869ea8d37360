import type { ClusterOptions } from "../../../libraries/client/cluster/cluster.ts";
import { mskIamTokenSource } from "../../../common/security/sasl/msk-iam.ts";
import { askSecret } from "../terminal/prompt.ts";
import type { ConnectionOptions } from "../command-line/common-options.ts";
import { readInput, readText } from "../files/read-file.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { mskOptionsOf } from "./msk-properties.ts";
import { loginOf, type Login, type TokenSource } from "./security.ts";
import { platformWithRenewal, tlsOf } from "./tls-properties.ts";

type Sasl = NonNullable<ClusterOptions["sasl"]>;
type OAuthTokenSource = Extract<Sasl, { readonly mechanism: "OAUTHBEARER" }>["token"];

/** `tls` and `sasl` of the client; loaded only for secured connections. */
export async function securityOptions(
  terminal: Terminal,
  options: ConnectionOptions,
  properties: ReadonlyMap<string, string>,
): Promise<Pick<ClusterOptions, "platform" | "tls" | "sasl">> {
  const login = await completeLogin(terminal, options, loginOf(properties), properties);
  return {
    tls: await tlsOf(properties, terminal.platform),
    platform: platformWithRenewal(properties, terminal.platform),
    sasl: login === undefined ? undefined : await saslOf(login, terminal),
  };
}

async function saslOf(login: Login, terminal: Terminal): Promise<Sasl> {
  if (login.mechanism !== "OAUTHBEARER") return { ...login, password: login.password ?? "" };
  const { mechanism, token } = login;
  return { mechanism, token: await tokenFrom(token, terminal) };
}

async function tokenFrom(source: TokenSource, terminal: Terminal): Promise<OAuthTokenSource> {
  switch (source.kind) {
    case "token":
      return () => Promise.resolve({ value: source.token.trim() });
    case "file":
      return () => Promise.resolve({ value: readText(source.path).trim() });
    case "msk":
      return mskIamTokenSource(mskOptionsOf(source.identity, terminal.env));
    case "endpoint": {
      const { oidcTokenSource } = await import("../../../common/security/sasl/oidc.ts");
      return oidcTokenSource(source.options, terminal.platform.http);
    }
  }
}

/** A command that logs in at the cluster and at a registry asks for the password, or reads it from stdin, only once. */
const passwords = new WeakMap<Terminal, Map<string, Promise<string | undefined>>>();

/** Adds the password of `--password-file`, or asks for it. */
export async function completeLogin(
  terminal: Terminal,
  options: ConnectionOptions,
  login: Login | undefined,
  properties: ReadonlyMap<string, string>,
): Promise<Login | undefined> {
  if (login === undefined || login.mechanism === "OAUTHBEARER") return login;
  const file = options["password-file"];
  if (file === undefined && login.password !== undefined) return login;
  const known = passwords.get(terminal) ?? new Map<string, Promise<string | undefined>>();
  const key = `${login.username}@${properties.get("bootstrap.servers")}`;
  const asking =
    known.get(key) ??
    (file === undefined
      ? askSecret(terminal, `Password of ${login.username}: `)
      : passwordIn(terminal, file));
  passwords.set(terminal, known.set(key, asking));
  const asked = await asking;
  if (asked === undefined) {
    throw usageProblem(
      `the password of ${login.username} is missing`,
      options.profile === undefined
        ? "set $MOLDAU_PASSWORD, or use --password-file"
        : "use --password-file",
    );
  }
  return { ...login, password: asked };
}

/** The password in the first line of a file, or of stdin for `-`. */
export async function passwordIn(terminal: Terminal, file: string): Promise<string> {
  const password = (await readInput(terminal, file)).replace(/[\r\n][^]*$/, "");
  if (password !== "") return password;
  throw usageProblem(
    `${file === "-" ? "stdin" : file} has an empty first line instead of a password`,
  );
}
