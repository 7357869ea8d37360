import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";

export const leaderAndIsrRequest = request(ApiKey.LEADER_AND_ISR, {});

export const leaderAndIsrResponse = response(ApiKey.LEADER_AND_ISR, {});
