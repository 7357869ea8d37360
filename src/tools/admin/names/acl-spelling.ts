/** Kafka stores any text as the principal, host or resource of an ACL. These are the signs of a text that matches nothing. */

const TOPIC_NAME = /^[\w.-]{1,249}$/;

/** Spaces at an end, invisible characters, typographic quotes, and variables that a template has not replaced. */
export const STRAY_TEXT = /^\s|\s$|[\p{Cc}\p{Cf}\u00a0“”„‘’]|\$\{|\{\{/u;
/** Separators, quotes, brackets and variables. In a name they are nearly always a mistake, such as a missing comma. */
export const UNUSUAL_TEXT = /[\s,;"`<>[\]{}]|^'|'$|\$[\w(]|%\w+%/;
/** The signs of a mistake in the name of a certificate, whose values can have spaces and escaped commas. */
const UNUSUAL_SUBJECT = /(?<!\\),(?![\w.]+=)|\sUser:|\$[\w(]|%\w+%/;

/** Whether a text is the name of a topic, or the beginning of one. */
export function hasTopicCharacters(text: string): boolean {
  return TOPIC_NAME.test(text);
}

/** The name in a certificate, such as CN=*.example.com, can have a star. */
export function isUserPattern(name: string): boolean {
  return name !== "*" && name.includes("*") && !name.includes("=");
}

export function isUnusualUser(name: string): boolean {
  const unusual = /^[\w.]+=/.test(name) ? UNUSUAL_SUBJECT : UNUSUAL_TEXT;
  return unusual.test(name) || name.startsWith("User:");
}

export function isMisspeltUser(name: string): boolean {
  return name === "" || STRAY_TEXT.test(name) || isUserPattern(name) || isUnusualUser(name);
}
