/** Records a page as an animated WebP, which GitHub and npm show in an image tag. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { images } from "./camera.ts";

/** The recording is in the package, and the README loads it first. */
const BYTES_MAX = 3_000_000;
/** It plays this many times faster than it happened, or faster still if it would last longer than `LENGTH_MAX_MS`. */
const SPEED = 2;
const LENGTH_MAX_MS = 24_000;
/** The time for which a frame is shown. If the file becomes too large, it gets fewer frames. */
const FRAME_MS = [125, 160, 200, 250, 330, 500];

interface Frame {
  readonly atMs: number;
  readonly file: string;
}

/** Records the page while `play` runs. */
export async function record(page: Page, name: string, play: () => Promise<void>): Promise<void> {
  const folder = fs.mkdtempSync(join(tmpdir(), "recording-"));
  try {
    const frames = await capture(page, folder, play);
    shareColours(frames, folder);
    const path = join(folder, "recording.webp");
    for (const frameMs of FRAME_MS) {
      encode(frames, frameMs, path);
      const { size } = fs.statSync(path);
      if (size >= BYTES_MAX) continue;
      fs.copyFileSync(path, join(images, `${name}.webp`));
      console.log(
        `docs/images/${name}.webp: ${(size / 1e6).toFixed(2)} MB, a frame every ${frameMs} ms`,
      );
      return;
    }
    throw new Error(`the recording has more than ${BYTES_MAX} bytes, even with few frames`);
  } finally {
    fs.rmSync(folder, { recursive: true, force: true });
  }
}

async function capture(page: Page, folder: string, play: () => Promise<void>): Promise<Frame[]> {
  const session = await page.context().newCDPSession(page);
  const frames: Frame[] = [];
  const everyMs = (FRAME_MS[0] ?? 0) * SPEED;
  let isPlaying = true;
  const filming = (async () => {
    while (isPlaying) {
      const atMs = performance.now();
      const { data } = await session.send("Page.captureScreenshot", { optimizeForSpeed: true });
      const file = join(folder, `${frames.length}.png`);
      fs.writeFileSync(file, data, "base64");
      frames.push({ atMs, file });
      await page.waitForTimeout(Math.max(0, atMs + everyMs - performance.now()));
    }
  })();
  await Promise.all([filming, play().finally(() => (isPlaying = false))]);
  await session.detach();
  return frames;
}

/** With few colours the file has half the size. All frames get those of the last one, so that still parts stay the same. */
function shareColours(frames: readonly Frame[], folder: string): void {
  const files = frames.map(({ file }) => file);
  const palette = join(folder, "palette.png");
  execFileSync("pngquant", ["--nofs", "--output", palette, "250", files.at(-1) ?? ""]);
  execFileSync("pngquant", ["--nofs", "--map", palette, "--force", "--ext", ".png", ...files]);
}

function encode(frames: readonly Frame[], frameMs: number, path: string): void {
  const kept: Frame[] = [];
  const startMs = frames[0]?.atMs ?? 0;
  const speed = Math.max(SPEED, ((frames.at(-1)?.atMs ?? 0) - startMs) / LENGTH_MAX_MS);
  for (const frame of frames) {
    if (frame.atMs - startMs >= (kept.length - 0.5) * frameMs * speed) kept.push(frame);
  }
  const files = kept.flatMap(({ atMs, file }, index) => {
    const shownMs = ((kept[index + 1]?.atMs ?? atMs + 1500 * speed) - atMs) / speed;
    return ["-d", String(Math.round(shownMs)), file];
  });
  // Without key frames, each frame stores only what differs from the one before.
  execFileSync(
    "img2webp",
    ["-kmax", "0", "-lossless", "-m", "3", "-q", "50", ...files, "-o", path],
    { stdio: "pipe" },
  );
}
