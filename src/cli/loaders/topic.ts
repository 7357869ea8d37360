import { withCode, type CommandSpec } from "../specs/command-spec.ts";
import * as specs from "../specs/topic.ts";

export const topicCommands: readonly CommandSpec[] = [
  withCode(specs.topicList, async () => (await import("../commands/topics/topic-list.ts")).run),
  withCode(
    specs.topicDescribe,
    async () => (await import("../commands/topics/topic-describe.ts")).run,
  ),
  withCode(
    specs.topicOffsets,
    async () => (await import("../commands/topics/topic-offsets.ts")).run,
  ),
  withCode(
    specs.topicCreate,
    async () => (await import("../commands/topics/topic-change.ts")).runCreate,
  ),
  withCode(
    specs.topicAlter,
    async () => (await import("../commands/topics/topic-change.ts")).runAlter,
  ),
  withCode(specs.topicMove, async () => (await import("../commands/topics/topic-move.ts")).runMove),
  withCode(
    specs.topicDelete,
    async () => (await import("../commands/topics/topic-change.ts")).runDelete,
  ),
  withCode(
    specs.topicRestore,
    async () => (await import("../commands/topics/topic-restore.ts")).run,
  ),
  withCode(
    specs.topicKeepNewer,
    async () => (await import("../commands/topics/topic-keep-newer.ts")).run,
  ),
  withCode(
    specs.topicResumeCleanup,
    async () => (await import("../commands/topics/topic-resume-cleanup.ts")).run,
  ),
  withCode(
    specs.topicEmpty,
    async () => (await import("../commands/topics/topic-change.ts")).runEmpty,
  ),
  withCode(
    specs.topicAcceptLoss,
    async () => (await import("../commands/topics/topic-accept-loss.ts")).run,
  ),
];
