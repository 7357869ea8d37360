/** The frames of a stream. Pages of one version read the frames of later ones, so `docs/internals/formats.md` describes them. */

export interface RowsFrame {
  /** The page has every change that the view had at this time of the server's monotonic clock. */
  readonly timeMs: number;
  readonly stale: boolean;
  /** The frame begins a snapshot. */
  readonly reset?: boolean;
  /** The snapshot continues in the next frame of this view. */
  readonly more?: boolean;
  /** The JSON of each `[key, value]`, from {@link utf8Of}. */
  readonly set: readonly string[];
  /** The JSON of each deleted key. */
  readonly deleted: readonly string[];
}

/** The first frame. It has the name of each view, and a digest of its selection. */
export function helloFrame(timeMs: number, views: readonly (readonly [string, string])[]): Buffer {
  return event(JSON.stringify({ time: Math.floor(timeMs), version: 1, views }));
}

/** Keeps a stream open while it waits for a snapshot. */
export function waitingFrame(timeMs: number): Buffer {
  return event(`{"time":${Math.floor(timeMs)}}`);
}

/** `name` is the JSON of the view's name, from {@link utf8Of}. */
export function rowsFrame(name: string, frame: RowsFrame): Buffer {
  let json = `{"time":${Math.floor(frame.timeMs)},"view":${name},"stale":${frame.stale}`;
  if (frame.reset === true) json += ',"reset":true';
  if (frame.more === true) json += ',"more":true';
  if (frame.set.length > 0) json += `,"set":[${frame.set.join()}]`;
  if (frame.deleted.length > 0) json += `,"delete":[${utf8Of(frame.deleted.join())}]`;
  return event(`${json}}`, "latin1");
}

/** A flat string with one character for each byte of UTF-8. Its length is its memory, whereas other strings may take two bytes for each character. */
export function utf8Of(text: string): string {
  return Buffer.from(text).toString("latin1");
}

/** JSON escapes CR and LF, which are the only line breaks of server-sent events. */
function event(json: string, encoding: BufferEncoding = "utf8"): Buffer {
  return Buffer.from(`data: ${json}\n\n`, encoding);
}
