import { readFileSync } from "node:fs";

export const page = readFileSync(
  new URL("../../docs/start/moving-from-kafkajs.md", import.meta.url),
  "utf8",
);

export interface Program {
  readonly section: string;
  readonly client: string;
  readonly code: string;
}

export const programs: readonly Program[] = Array.from(
  page.matchAll(/<!-- run: ([\w-]+) (\w+) -->\n```js\n([^]*?)\n```/g),
  ([, section = "", client = "", code = ""]) => ({ section, client, code }),
);

/** What the programs of a section print, in order of the page. */
export const printed: Readonly<Record<string, string>> = {
  produce: "written at 0@0\n",
  consume: "0 o-1 12 web\n1 o-2 30 app\n",
  transactions: "shipped o-1\nshipped o-2\n",
};
