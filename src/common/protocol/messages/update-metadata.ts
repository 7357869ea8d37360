import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";

export const updateMetadataRequest = request(ApiKey.UPDATE_METADATA, {});

export const updateMetadataResponse = response(ApiKey.UPDATE_METADATA, {});
