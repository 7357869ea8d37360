/**
 * The loads in `moldau/streams`, with the built package. The argument is a `Job` as JSON. The program prints
 * `progress RECORDS CPU_MS WALL_MS` now and then, and `heap BYTES` before it ends on SIGTERM.
 */
const built = (entry) => import(new URL(`../../dist/${entry}/index.js`, import.meta.url).href);
const { connect, topic } = await built("client");
const { hopping, session, streams, tumbling } = await built("streams");

const job = JSON.parse(process.argv[2]);
const { graceMs, gapMs, hopMs, windowMs } = job;
const jsonTopic = (name) => topic(name, { key: "string", value: "json" });
let records = 0;

function report() {
  const { user, system } = process.cpuUsage();
  console.log(`progress ${records} ${Math.round((user + system) / 1000)} ${Date.now()}`);
}

const app = streams(job.name);
const clicks = app.stream(jsonTopic(job.clicks)).filter((click) => {
  if (++records % job.reportEvery === 0) report();
  return click.page !== undefined;
});
// The cache of Kafka Streams also sends one update of a window per commit. A table does so by default.
const countIn = (windows) => clicks.window(windows).count("clicks").updates({ coalesce: true });
const loads = {
  count: () => countIn(tumbling({ sizeMs: windowMs, graceMs })),
  sessions: () => countIn(session({ gapMs, graceMs })),
  hopping: () => countIn(hopping({ sizeMs: windowMs, everyMs: hopMs, graceMs })),
  "foreign-key": () =>
    clicks
      .toTable("last-clicks")
      .join("views", app.table(jsonTopic(job.pages)), { by: (click) => click.page })
      .map(([click, page]) => ({ page: click.page, title: page.title })),
  join: () =>
    clicks
      .lookup(app.table(jsonTopic(job.users)), { orFirstRow: false })
      .map(([click, user]) => ({ page: click.page, plan: user?.plan })),
};
loads[job.load]().to(jsonTopic(job.name));

const kafka = await connect(job.bootstrap);
const running = await app.start(kafka, {
  folder: job.folder,
  commitMs: job.commitMs,
  cacheBytes: job.cacheBytes,
});
process.once("SIGTERM", () => {
  globalThis.gc();
  console.log(`heap ${process.memoryUsage().heapUsed}`);
  void running.close();
});
await running.ended;
await kafka.close();
