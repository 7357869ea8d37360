import type { Group } from "../part.ts";
import { clientClusterPart } from "../parts/client-cluster.ts";
import { formerLeaderPart } from "../parts/former-leader.ts";
import { clientRestartPart } from "../parts/client-restart.ts";
import { clientSecurityPart } from "../parts/client-security.ts";
import { clientSharePart } from "../parts/client-share.ts";
import { clientTelemetryPart } from "../parts/client-telemetry.ts";
import { ownClientPart } from "../parts/client.ts";
import { olderKafkaPart } from "../parts/older-kafka.ts";
import { sharedGroupPart } from "../parts/shared-group.ts";
import { successorsPart } from "../parts/successors.ts";
import { adminMethodsPart } from "../parts/test-files.ts";

/** Moldau's client uses Apache Kafka's brokers. */
export const ownClient: Group = [
  ownClientPart,
  clientSecurityPart,
  clientClusterPart,
  formerLeaderPart,
  clientSharePart,
  clientRestartPart,
  successorsPart,
  sharedGroupPart,
  clientTelemetryPart,
  olderKafkaPart,
  adminMethodsPart,
];
