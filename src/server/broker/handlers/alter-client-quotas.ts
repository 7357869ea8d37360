import { alterClientQuotas as alterClientQuotasApi } from "../../controller/decisions/alter-client-quotas.ts";
import { controllerRoute } from "./route.ts";

/** AlterClientQuotas, versions 0 and 1 (KIP-546). v1 flexible. */
export const alterClientQuotas = controllerRoute(alterClientQuotasApi);
