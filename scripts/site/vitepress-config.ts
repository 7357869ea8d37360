/** The configuration of VitePress. It imports no types of VitePress, because a clone does not have that package. */
import { headingAnchor } from "../docs/heading-anchor.ts";
import { searchOptions } from "./search.ts";
import type { SidebarItem } from "./sidebar.ts";
import { prepareTables } from "./tables.ts";

export interface SiteSettings {
  /** The path at which the site is served. It begins and ends with a slash. */
  readonly base: string;
  /** The sidebar of each part of the site, by the path of that part. */
  readonly sidebar: Readonly<Record<string, readonly SidebarItem[]>>;
}

interface MarkdownIt {
  readonly renderer: {
    render: (...args: unknown[]) => string;
    readonly rules: Record<"code_block" | "fence", unknown>;
  };
  disable(rule: string): void;
}

export function vitepressConfig({ base, sidebar }: SiteSettings): object {
  return {
    base,
    title: "Moldau",
    description: "The manual of Moldau, a Kafka-compatible event-streaming platform in TypeScript",
    head: [["link", { rel: "icon", href: `${base}icon.svg` }]],
    // Without this, every page would contain the data of all sidebars.
    metaChunk: true,
    // `deadLinks` checks the finished pages instead, because VitePress ignores anchors.
    ignoreDeadLinks: true,
    markdown: {
      // Text such as <NAME>, {name} or an example of an address stays text.
      html: false,
      attrs: { disable: true },
      linkify: false,
      anchor: { slugify: headingAnchor },
      config: configureMarkdown,
    },
    themeConfig: {
      logo: "/icon.svg",
      nav: [
        { text: "Manual", link: "/", activeMatch: "^/(?!commands/)" },
        { text: "Commands", link: "/commands/", activeMatch: "^/commands/" },
      ],
      sidebar,
      outline: [2, 3],
      search: { provider: "local", options: searchOptions },
    },
  };
}

function configureMarkdown(markdown: MarkdownIt): void {
  markdown.disable("emoji");
  const { renderer } = markdown;
  // The theme has no style for an indented block of code, which would widen the page.
  renderer.rules.code_block = renderer.rules.fence;
  const render = renderer.render.bind(renderer);
  // Vue would evaluate the text between double braces.
  renderer.render = (...args) => prepareTables(render(...args)).replaceAll("{{", "&#123;&#123;");
}
