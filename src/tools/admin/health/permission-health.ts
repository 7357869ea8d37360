import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { missingPermission } from "../../../libraries/client/errors/missing-permission.ts";
import type { ClusterFacts } from "./cluster-facts.ts";
import { plainCheck, type HealthCheck } from "./health-check.ts";
import { remedyForUser } from "../names/acl-text.ts";

export const PERMISSION_CHECK = "permission";

/** Says what a user who may not describe the cluster is not told. `user` is `undefined` if only the broker knows it. */
export function permissionHealth(facts: ClusterFacts, user: string | undefined): HealthCheck[] {
  if (!facts.isLimited) return [];
  const { sentence, remedy } = missingPermission(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, {
    needs: { cluster: "describe" },
  })!;
  const problem = {
    severity: "info",
    title: "Some checks were left out",
    why: `Directories, the bucket, the backup, the quorum, damage and background work are not checked, because ${sentence}. Only the topics that the user may describe are checked.`,
    remedy: remedyForUser(remedy, user),
  } as const;
  return [{ ...plainCheck(PERMISSION_CHECK, "unknown", sentence), problems: [problem] }];
}
