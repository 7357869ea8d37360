/** Derives the navigation from an index page, so that there is no second list of pages. */
import { posix } from "node:path";
import type { SiteFiles } from "./manual-pages.ts";

/** A link or a group of links, as VitePress takes it. */
export interface SidebarItem {
  readonly text: string;
  readonly link?: string;
  readonly collapsed?: boolean;
  readonly items?: readonly SidebarItem[];
}

/** A group for each heading of the index. The pages of its introduction follow, unless a group has them. */
export function sidebarOf(files: SiteFiles, index: string): SidebarItem[] {
  const [introduction = "", ...sections] = String(files.get(index)).split(/^##+ /m);
  const listed = new Set([index]);
  const newItems = (from: string, markdown: string, folder = ""): SidebarItem[] =>
    linkedPages(from, markdown).flatMap((page) => {
      if (listed.has(page) || !page.startsWith(folder)) return [];
      listed.add(page);
      const content = String(files.get(page));
      const title = /^# (?:moldau )?(.+)/m.exec(content)?.[1] ?? page;
      const item = { text: title.replaceAll("`", ""), link: `/${page.replace(/index\.md$/, "")}` };
      // The index of a folder, such as the API reference, lists the pages of that folder.
      const isIndex = page.endsWith("/index.md");
      const items = isIndex ? newItems(page, content, `${posix.dirname(page)}/`) : [];
      return [items.length === 0 ? item : { ...item, collapsed: true, items }];
    });
  const groups = sections.map((section, position) => ({
    text: section.slice(0, section.indexOf("\n")),
    collapsed: position > 0,
    items: newItems(index, section),
  }));
  return [...groups.filter(({ items }) => items.length > 0), ...newItems(index, introduction)];
}

function linkedPages(from: string, markdown: string): string[] {
  return Array.from(markdown.matchAll(/\]\(([^):#\s]+\.md)/g), ([, link = ""]) =>
    posix.join(posix.dirname(from), link),
  );
}
