/** A member learns of its new partitions with its next heartbeat. */
const HEARTBEAT_MS = 500;

/** The values of `--set`, preceded by the defaults of `moldau dev`. */
export function withDevSettings(
  set: readonly string[],
  environment: ReadonlyMap<string, string>,
): string[] {
  const given = [...set, ...environment.keys()];
  // Streams groups keep the default, because Kafka Streams waits only two intervals for a missing source topic.
  const heartbeats = ["consumer", "share"].flatMap((type) => {
    // The interval and its limits must agree, so a user who sets any of them decides all of them.
    const isSet = given.some(
      (name) => name.includes(`group.${type}.`) && name.includes(".heartbeat."),
    );
    if (isSet) return [];
    return [
      `group.${type}.min.heartbeat.interval.ms=${HEARTBEAT_MS}`,
      `group.${type}.heartbeat.interval.ms=${HEARTBEAT_MS}`,
    ];
  });
  // Kafka's default. As a set value, it lets a partition with one replica answer without a flush.
  const flushes = given.some((name) => name.includes("log.flush.interval."))
    ? []
    : ["log.flush.interval.messages=9223372036854775807"];
  // As in Kafka's example configuration, the first member of a group does not wait for others.
  return ["group.initial.rebalance.delay.ms=0", ...heartbeats, ...flushes, ...set];
}
