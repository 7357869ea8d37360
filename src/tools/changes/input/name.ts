/** Checks the names that brokers and registries store without a check. What exists under another name can still be deleted. */
import { quotedName } from "../../../libraries/client/errors/permissions.ts";
import { isUserPattern, STRAY_TEXT } from "../../admin/names/acl-spelling.ts";
import { BadRequest } from "./checks.ts";

const NAME_LENGTH_MAX = 4096;

/** Refuses a name that looks like another one, so that no client would use it. */
export function checkedName(name: string, what: string): string {
  if (name === "") throw new BadRequest(`${what} has no name`);
  if (name.length > NAME_LENGTH_MAX)
    throw new BadRequest(`${what} has more than ${NAME_LENGTH_MAX} characters`);
  if (!STRAY_TEXT.test(name)) return name;
  throw new BadRequest(
    `${what} ${quotedName(name)} has a space at an end, an invisible character, a typographic quote or a variable`,
  );
}

/** Checks the user of a password, or the user or client id of a quota. Unlike ACLs, these have neither `User:` nor `*`. */
export function checkedLogin(name: string, what: string): string {
  if (name !== "*" && !isUserPattern(name) && !name.startsWith("User:"))
    return checkedName(name, what);
  throw new BadRequest(
    `no client has ${what} ${quotedName(name)}`,
    'write one whole name, without "User:" and without *',
  );
}
