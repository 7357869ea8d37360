import { createPartitions as api } from "../../controller/decisions/create-partitions.ts";
import { controllerRoute, forwardInTime } from "./route.ts";

/** CreatePartitions, versions 0 to 3. v2 flexible. */
export const createPartitions = controllerRoute(api, forwardInTime(api));
