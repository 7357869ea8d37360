/**
 * The settings of the local search. VitePress sends the source of `indexTerms`, `words` and `resultWeight` to the browser,
 * so these functions must not use anything outside themselves.
 */

/** VitePress makes a search result of each heading, so the index gets a heading for each row with an anchor. */
function rowsAsSections(html: string): string {
  const row = /<tr id="([^"]+)">\n<td[^>]*>(.*?)<\/td>([^]*?)<\/tr>/g;
  const sections = html.split(/(?=<h\d )/).filter((text) => !text.includes('id="shared-flags"'));
  return sections
    .flatMap((section) => {
      // With a fixed level, VitePress would show a row below the last subsection of an earlier section.
      const tag = `h${Number(/^<h(\d)/.exec(section)?.[1] ?? 0) + 1}`;
      const rows = Array.from(
        section.matchAll(row),
        ([, anchor, name, cells]) => `<${tag}>${name}<a href="#${anchor}"></a></${tag}>${cells}`,
      );
      return [section.replaceAll(row, "")].concat(rows);
    })
    .join("\n");
}

/** Splits a text into words. Names such as `--dry-run` and `min.insync.replicas` stay whole. */
function words(text: string): string[] {
  return text.replaceAll(/&#?\w+;/g, " ").match(/(?:--)?[\p{L}\d]+(?:[._-][\p{L}\d]+)*/gu) ?? [];
}

/** A word and its endings, so that `insync` and `replicas` find `min.insync.replicas` too. */
function indexTerms(word: string): string[] {
  const starts = word.matchAll(/^|(?<=[._-])(?!-)/g);
  return Array.from(starts, ({ index }) => word.slice(index).toLowerCase());
}

interface Section {
  readonly title: string;
  /** The headings above the section. */
  readonly titles: readonly string[];
}

/** Many pages have the same flags and terms. The guides and the most used commands come first. */
function resultWeight(url: string, term: string, { title, titles }: Section): number {
  let weight = 1;
  if (/\/(?:project|internals|reference\/api)\/|\/commands\/(?:kafka|record)-/.test(url))
    weight *= 0.4;
  if (/\.\w+\.html/.test(url)) weight *= 0.1; // A whole file, such as the alert rules, has almost every word.
  if (/\/(?:develop|operate|security)\//.test(url)) weight *= 1.3;
  if (/\/(?:produce|consume|settings|\w+-create)\.html/.test(url)) weight *= 1.4;
  // A word such as "backup" should lead to the page about it, and not to a metric that has the word in its name.
  if (titles.length === 0 && title.toLowerCase().includes(term)) weight *= 2.5;
  if (url.includes("#row-")) weight *= 0.4;
  if (title.toLowerCase() === term) weight *= 1.5;
  return weight;
}

interface MarkdownRenderer {
  render(markdown: string, environment: object): string;
}

export const searchOptions = {
  // VitePress can show an excerpt only for a real heading.
  detailedView: false,
  _render: (markdown: string, environment: object, renderer: MarkdownRenderer): string =>
    rowsAsSections(renderer.render(markdown, environment)),
  miniSearch: {
    options: { tokenize: words, processTerm: indexTerms },
    searchOptions: {
      combineWith: "AND",
      processTerm: (word: string): string | null =>
        /^(?:how|do|i|a|an|the)$/i.test(word) ? null : word.toLowerCase(),
      // A flag or code that differs in one character is another flag or code, and no typing error.
      fuzzy: (word: string): number => (/^[a-z]{6,}$/.test(word) ? 1 : 0),
      boost: { title: 6, titles: 2, text: 1 },
      weights: { prefix: 0.7, fuzzy: 0.2 },
      boostDocument: resultWeight,
    },
  },
};
