import { updateFeatures as updateFeaturesApi } from "../../controller/decisions/update-features.ts";
import { controllerRoute } from "./route.ts";

/**
 * UpdateFeatures, versions 0 to 2 (KIP-584).
 *
 * v1 validation only, types of upgrade. v2 no results by feature.
 */
export const updateFeatures = controllerRoute(updateFeaturesApi);
