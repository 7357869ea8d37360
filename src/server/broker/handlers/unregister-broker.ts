import { unregisterBroker as unregisterBrokerApi } from "../../controller/decisions/unregister-broker.ts";
import { controllerRoute } from "./route.ts";

/** UnregisterBroker, version 0. */
export const unregisterBroker = controllerRoute(unregisterBrokerApi);
