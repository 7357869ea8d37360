import {
  logDirsAndBucketRequest,
  logDirsAndBucketResponse,
} from "../../../../common/protocol/bucket-report.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";

/** Its type is large, so it stays out of the files whose declarations are published. */
export const describeLogDirsCall = apiCall(logDirsAndBucketRequest, logDirsAndBucketResponse);
