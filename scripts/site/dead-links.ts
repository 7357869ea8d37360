import * as fs from "node:fs";
import { join, sep } from "node:path";

/** Stands for the site's host while links are resolved. */
const ORIGIN = "http://site.invalid";

/** The links and pictures of a built site whose file or anchor does not exist. Links to other hosts are not checked. */
export function deadLinks(folder: string, base: string): string[] {
  const htmlByPath = new Map<string, string>();
  for (const file of fs.readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const html = file.endsWith(".html") ? fs.readFileSync(join(folder, file), "utf8") : "";
    htmlByPath.set(base + file.replaceAll(sep, "/"), html);
  }
  const isDead = ({ origin, pathname, hash }: URL): boolean => {
    if (origin !== ORIGIN) return false;
    const html = htmlByPath.get(decodeURI(pathname).replace(/\/$/, "/index.html"));
    if (html === undefined) return true;
    return hash !== "" && !html.includes(` id="${decodeURIComponent(hash.slice(1))}"`);
  };
  return [...htmlByPath].flatMap(([path, html]) =>
    Array.from(html.matchAll(/<\w[^<>]* (?:href|src)="([^"]*)"/g), ([, link = ""]) => link)
      .filter((link) => isDead(new URL(link, ORIGIN + path)))
      .map((link) => `${path.slice(base.length)}: ${link}`),
  );
}
