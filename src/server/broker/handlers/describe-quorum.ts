import { describeQuorum as describeQuorumApi } from "../../controller/decisions/describe-quorum.ts";
import { controllerRoute } from "./route.ts";

/**
 * DescribeQuorum, versions 0 to 2 (KIP-595).
 *
 * v1 fetch times (KIP-836). v2 directory ids and addresses (KIP-853).
 */
export const describeQuorum = controllerRoute(describeQuorumApi);
