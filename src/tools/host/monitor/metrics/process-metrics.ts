import type { HostPlatform } from "../../../../common/platform/host-platform.ts";
import { counter, gauge } from "../../../console/metrics/metric-family.ts";
import type { Exposition } from "./exposition.ts";
import type { RecentGrowth } from "./recent-growth.ts";

export const processFamilies = {
  started: gauge("process_start_time_seconds", "Start time of the process, in seconds since 1970."),
  cpu: counter("process_cpu_seconds_total", "CPU time of the process."),
  openFiles: gauge("process_open_fds", "Open files and connections, on Linux."),
  openFilesMax: gauge("process_max_fds", "Limit of open files and connections."),
  diskRead: gauge(
    "kafka_server_kafkaserver_linux_disk_read_bytes",
    "Bytes that the process has read from disks, on Linux.",
  ),
  diskWritten: gauge(
    "kafka_server_kafkaserver_linux_disk_write_bytes",
    "Bytes that the process has written to disks, on Linux.",
  ),
  handlerIdle: gauge(
    "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
    "Share of the last minute in which the event loop was idle, from 0 to 1.",
  ),
  networkIdle: gauge(
    "kafka_network_socketserver_networkprocessoravgidle_percent",
    "Idle share of the event loop, which also does the work of Kafka's network threads.",
  ),
} as const;

export function addProcess(
  out: Exposition,
  { processMeter, disk }: HostPlatform,
  recent: RecentGrowth,
): void {
  out.add(processFamilies.started, processMeter.startedMs / 1000);
  out.add(processFamilies.openFilesMax, disk.openFilesMax());
  const totals = processMeter.totals?.();
  if (totals === undefined) return;
  out.add(processFamilies.cpu, totals.cpuMs / 1000);
  out.add(processFamilies.openFiles, totals.openFiles);
  out.add(processFamilies.diskRead, totals.diskReadBytes);
  out.add(processFamilies.diskWritten, totals.diskWrittenBytes);
  const [idleMs = 0, busyMs = 0] = recent.of("event loop", [totals.loopIdleMs, totals.loopBusyMs]);
  const idleShare = idleMs / (idleMs + busyMs);
  out.add(processFamilies.handlerIdle, idleShare);
  out.add(processFamilies.networkIdle, idleShare);
}
