import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";

export const stopReplicaRequest = request(ApiKey.STOP_REPLICA, {});

export const stopReplicaResponse = response(ApiKey.STOP_REPLICA, {});
