import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { apiPath, queryText } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import {
  choiceOf,
  isNarrowed,
  readMatches,
  type DownloadFormat,
  type DownloadProgress,
  type Wanted,
} from "../../state/message-pages.ts";
import { saveFile } from "../../state/save-file.ts";
import { showProblem, showToast } from "../common/toast.tsx";
import { Button } from "../common/button.tsx";

const types: Readonly<Record<DownloadFormat, string>> = {
  ndjson: "application/x-ndjson",
  csv: "text/csv",
};

/** Downloads the messages of the list, as JSON lines or for spreadsheets. The label says which ones. */
export function DownloadMessages({
  topic,
  wanted,
}: {
  topic: string;
  wanted: Wanted;
}): JSX.Element {
  if (wanted.filter !== "") return <DownloadMatches topic={topic} wanted={wanted} />;
  const { from, columns } = wanted;
  const label = isNarrowed(wanted)
    ? "Download all matches"
    : from === "newest"
      ? "Download newest 500"
      : from === "oldest"
        ? "Download all"
        : "Download from here";
  const link = (file: DownloadFormat): { href: string; download: string; onClick: () => void } => ({
    onClick: () => {
      if (isNarrowed(wanted)) fetchNotes(topic, wanted).then(showNotes, showProblem);
    },
    href: apiPath(["topics", topic, `messages.${file}`], {
      ...choiceOf(wanted),
      ...(file === "csv" ? { columns, showKeys: 1 } : {}),
    }),
    download: `${topic}.${file}`,
  });
  return (
    <span class="joined" role="group" aria-label="Download">
      <a class="button" {...link("ndjson")}>
        {label}
      </a>
      <a class="button" aria-label={`${label} as CSV`} {...link("csv")}>
        CSV
      </a>
    </span>
  );
}

/** The browser saves the file without the page, so the search runs once more for its notes. */
async function fetchNotes(topic: string, wanted: Wanted): Promise<readonly string[]> {
  const query = { ...choiceOf(wanted), notes: "only" };
  const { notes, error, message } = (await (
    await fetch(apiPath(["topics", topic, "messages.ndjson"], query))
  ).json()) as { notes?: string[]; error?: string; message?: string };
  return notes ?? [error ?? message ?? ""];
}

function showNotes(notes: readonly string[]): void {
  if (notes.length > 0) showToast("The download may lack records.", notes.join(" "), true);
}

/** Filters run in the browser, so the page reads the topic and creates the file itself. */
function DownloadMatches({ topic, wanted }: { topic: string; wanted: Wanted }): JSX.Element {
  const [progress, setProgress] = useState<DownloadProgress | undefined>(undefined);
  const running = useRef<AbortController | undefined>(undefined);
  const choice = queryText({ ...choiceOf(wanted), filter: wanted.filter });
  useEffect(() => () => running.current?.abort(), [topic, choice]);
  const start = async (file: DownloadFormat): Promise<void> => {
    const abort = new AbortController();
    running.current = abort;
    setProgress({ scanned: 0, found: 0 });
    try {
      const { lines, notes } = await readMatches(topic, wanted, file, abort.signal, setProgress);
      saveFile(`${topic}.${file}`, types[file], lines);
      showNotes(notes);
    } catch (thrown) {
      if (!abort.signal.aborted) showProblem(thrown);
    }
    setProgress(undefined);
  };
  if (progress === undefined) {
    return (
      <span class="joined" role="group" aria-label="Download">
        <Button onClick={() => start("ndjson")}>Download all matches</Button>
        <Button aria-label="Download all matches as CSV" onClick={() => start("csv")}>
          CSV
        </Button>
      </span>
    );
  }
  return (
    <Button onClick={() => running.current?.abort()}>
      Stop download ({format.count(progress.found)} of {format.count(progress.scanned)})
    </Button>
  );
}
