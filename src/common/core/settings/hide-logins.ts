/** A password may have characters that a URL does not allow, so a login ends at the last `@` before the next URL. */
const LOGIN =
  /(?<=:\/\/)(?:[^\s/:]*:(?:(?!:\/\/)\S)*|[^\s/]+)@|(?<=")[^\s/:"]+:[^\s/"]+@(?=[\w.-]+:\d+[/"])/g;

/** Replaces the user and password of each URL in a text, also of a quoted one that lacks its scheme. */
export function hideLogins(text: string): string {
  return text.includes("@") ? text.replaceAll(LOGIN, "***@") : text;
}
