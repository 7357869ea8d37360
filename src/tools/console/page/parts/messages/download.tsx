import type { JSX } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { apiPath } from "../../state/api.ts";
import { pollJson } from "../../state/polling.ts";
import * as format from "../../state/format.ts";
import {
  readMatches,
  type DownloadFormat,
  type DownloadProgress,
} from "../../state/message-pages.ts";
import { saveFile } from "../../state/save-file.ts";
import {
  hasRange,
  isNarrowed,
  pairsOf,
  startOf,
  valuesOf,
  type Selected,
  type Wanted,
} from "../../state/wanted.ts";
import { Button } from "../common/button.tsx";
import { Icon } from "../common/icons.tsx";
import { Menu, MenuItem } from "../common/menu.tsx";
import { showProblem, showToast } from "../common/toast.tsx";
import { ReplayDialog } from "./replay-dialog.tsx";

const types: Readonly<Record<DownloadFormat, string>> = {
  ndjson: "application/x-ndjson",
  csv: "text/csv",
};

const FILES = [
  ["ndjson", "JSON lines"],
  ["csv", "CSV"],
] as const;

/** Downloads the records of a selection, or copies them to another topic. */
export function DownloadOrReplay({ topic, partitions, wanted }: Selected): JSX.Element {
  const [isReplaying, setReplaying] = useState(false);
  const { progress, start, stop } = useFilteredDownload(topic, wanted);
  const isFiltered = valuesOf(wanted, "filter").length > 0;
  const isSearch = isNarrowed(wanted);
  const isPart = hasRange(wanted) || valuesOf(wanted, "partition").length > 0;
  const whole = isSearch ? "all matches" : isPart ? "the selected records" : "all records";
  const what = wanted.offsets === undefined ? whole : `the new ${isSearch ? "matches" : "records"}`;
  const link = (file: DownloadFormat) => ({
    href: downloadPath(topic, wanted, file, {}),
    download: `${topic}.${file}`,
  });
  const download = (file: DownloadFormat): void => {
    if (isFiltered) void start(file);
    else if (isSearch) fetchNotes(topic, wanted).then(showNotes, showProblem);
  };
  if (progress !== undefined) {
    return (
      <Button onClick={stop}>
        Stop download ({format.count(progress.found)} of {format.count(progress.scanned)})
      </Button>
    );
  }
  return (
    <>
      <Menu name="Download or replay" kind="quiet" label={LABEL}>
        {FILES.map(([file, name]) => (
          <MenuItem
            key={file}
            icon="download"
            file={isFiltered ? undefined : link(file)}
            onClick={() => download(file)}
          >
            Download {what} as {name}
          </MenuItem>
        ))}
        <div data-changes>
          <hr />
          <MenuItem icon="refresh" onClick={() => setReplaying(true)}>
            Replay to another topic…
          </MenuItem>
        </div>
      </Menu>
      {isReplaying && (
        <ReplayDialog
          topic={topic}
          partitions={partitions}
          wanted={wanted}
          onClose={() => setReplaying(false)}
        />
      )}
    </>
  );
}

const LABEL = (
  <>
    <Icon name="download" size={16} /> <span class="wide-label">Download or replay</span>
    <Icon name="down" size={16} />
  </>
);

function downloadPath(
  topic: string,
  wanted: Wanted,
  file: DownloadFormat,
  more: Readonly<Record<string, string>>,
): string {
  const layout = file === "csv" ? { columns: wanted.columns } : {};
  const query = {
    from: startOf(wanted) || "oldest",
    to: wanted.to,
    offsets: wanted.offsets,
    ...layout,
    ...more,
  };
  return apiPath(["topics", topic, `messages.${file}`], query, pairsOf(wanted.conditions));
}

/** The browser saves the file without the page, so the search runs once more for its notes. */
async function fetchNotes(topic: string, wanted: Wanted): Promise<readonly string[]> {
  const path = downloadPath(topic, wanted, "ndjson", { notes: "only" });
  const { notes, error = "" } = await pollJson<{ notes?: string[]; error?: string }>(path);
  return notes ?? [error];
}

function showNotes(notes: readonly string[]): void {
  if (notes.length > 0) showToast("The download may lack records.", notes.join(" "), true);
}

/** Filters run in the browser, so the page reads the topic and creates the file itself. */
function useFilteredDownload(topic: string, wanted: Wanted) {
  const [progress, setProgress] = useState<DownloadProgress | undefined>(undefined);
  const running = useRef<AbortController | undefined>(undefined);
  const choice = JSON.stringify([wanted.conditions, startOf(wanted), wanted.to]);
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
  return { progress, start, stop: () => running.current?.abort() };
}
