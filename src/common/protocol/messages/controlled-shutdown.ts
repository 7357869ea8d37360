import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";

export const controlledShutdownRequest = request(ApiKey.CONTROLLED_SHUTDOWN, {});

export const controlledShutdownResponse = response(ApiKey.CONTROLLED_SHUTDOWN, {});
