/**
 * Decodes Base64 in either alphabet, with or without padding. Returns `undefined` for any other text, from which
 * `Buffer.from` would silently drop characters.
 */
export function parseBase64(text: string): Buffer | undefined {
  const padding = /^[\w+/-]*(={0,2})$/.exec(text)?.[1];
  const isWhole = padding === "" ? text.length % 4 !== 1 : text.length % 4 === 0;
  return padding !== undefined && isWhole ? Buffer.from(text, "base64") : undefined;
}
