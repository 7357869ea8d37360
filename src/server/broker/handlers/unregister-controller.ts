import { unregisterController as unregisterControllerApi } from "../../controller/decisions/unregister-controller.ts";
import { controllerRoute } from "./route.ts";

/** UnregisterController, version 0. */
export const unregisterController = controllerRoute(unregisterControllerApi);
