import type { NewAcl } from "../libraries/client/calls/acls.ts";
import type { Admin } from "../libraries/client/admin/admin.ts";
import type { Kind } from "../libraries/client/options/kind.ts";
import { anyOf, listOf, mapOf, text, unchecked } from "../libraries/client/options/kinds.ts";
import { declareOptions } from "../libraries/client/options/options.ts";
import { MoldauError } from "../common/core/errors.ts";
import { pushAll } from "../common/core/lists.ts";

/** An ACL of a {@link TestUser}, who is its principal. */
export type TestAcl = Omit<NewAcl, "principal">;

/** A user with the permissions that its ACLs give. Without `acls` it may do everything. */
export interface TestUser {
  readonly password: string;
  readonly acls?: readonly TestAcl[] | undefined;
}

/** A login with a password, as `sasl` of a client takes it. */
export interface TestLogin {
  readonly mechanism: "PLAIN";
  readonly username: string;
  readonly password: string;
}

type GivenUsers = Readonly<Record<string, string | TestUser>>;

export const usersOption: Kind<GivenUsers> = mapOf(
  anyOf(
    text(),
    declareOptions({ password: text().required(), acls: listOf(unchecked<TestAcl>("an ACL")) }),
  ),
);

/** The user of the test kit's own clients. */
const OWN_USER = "moldau-testing";
const SCRAM_MECHANISMS = ["SCRAM-SHA-256", "SCRAM-SHA-512"] as const;
/** The names that a JAAS entry can have. */
const USER_NAME = /^[\w.$-]+$/;
const MODULES = "org.apache.kafka.common.security";

/** The users of a test broker, with their passwords and ACLs. */
export class TestUsers {
  readonly ownLogin: TestLogin = { mechanism: "PLAIN", username: OWN_USER, password: OWN_USER };
  readonly #users: readonly (TestUser & { readonly name: string })[];

  /** @throws MoldauError for a name or a password that a broker cannot take */
  constructor(given: GivenUsers) {
    this.#users = Object.entries(given).map(([name, user]) => ({
      name,
      ...(typeof user === "string" ? { password: user } : user),
    }));
    for (const { name, password } of this.#users) {
      if (USER_NAME.test(name) && name !== OWN_USER && /^[^\0\n\r]+$/.test(password)) continue;
      throw new MoldauError(`the user "${name}" cannot be created`, {
        code: "INVALID_CONFIG",
        remedy: `Give it a password of one line, and a name other than ${OWN_USER} of letters, digits, ".", "_", "$" and "-".`,
      });
    }
  }

  /** The settings of a node, in addition to the test's own. Nodes reach each other without a login. */
  settings(given: Readonly<Record<string, unknown>>): Record<string, string> {
    const own = { name: OWN_USER, password: this.ownLogin.password };
    const passwords = [own, ...this.#users].map(
      ({ name, password }) => `user_${name}="${password.replace(/["\\]/g, "\\$&")}"`,
    );
    const unlimited = this.#users.filter(({ acls }) => acls === undefined).map(({ name }) => name);
    const superUsers = ["ANONYMOUS", OWN_USER, ...unlimited].map((name) => `User:${name}`);
    const others = given["super.users"];
    return {
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": [...superUsers, ...(typeof others === "string" ? [others] : [])].join(";"),
      "listener.name.plaintext.sasl.enabled.mechanisms": ["PLAIN", ...SCRAM_MECHANISMS].join(","),
      "listener.name.plaintext.plain.sasl.jaas.config": `${MODULES}.plain.PlainLoginModule required username="${own.name}" password="${own.password}" ${passwords.join(" ")};`,
    };
  }

  /** Stores the passwords for SCRAM, and the ACLs. */
  async create(admin: Admin): Promise<void> {
    const acls = this.#users.flatMap(({ name, acls: own = [] }) =>
      own.map((acl) => ({ ...acl, principal: `User:${name}` })),
    );
    const outcomes = acls.length === 0 ? [] : [...(await admin.createAcls(acls))];
    // A request may name a user only once.
    for (const mechanism of this.#users.length === 0 ? [] : SCRAM_MECHANISMS) {
      const passwords = this.#users.map(({ name, password }) => ({
        user: name,
        mechanism,
        password,
      }));
      pushAll(outcomes, await admin.alterUserScramCredentials(passwords));
    }
    for (const { error } of outcomes) if (error !== undefined) throw error;
  }
}
