import { alterUserScramCredentials as alterUserScramCredentialsApi } from "../../controller/decisions/alter-user-scram-credentials.ts";
import type {
  AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsResponse,
} from "../../../common/protocol/messages/alter-user-scram-credentials.ts";
import type { RequestContext } from "../request/request-context.ts";
import { controllerRoute, type Uses } from "./route.ts";

/** AlterUserScramCredentials, version 0 (KIP-554). */
function handle(
  request: AlterUserScramCredentialsRequest,
  context: RequestContext,
  broker: Uses<"controller">,
): Promise<AlterUserScramCredentialsResponse> {
  // The salts and passwords lie in a buffer that is used again when this returns.
  const upsertions = request.upsertions.map((upsertion) => ({
    ...upsertion,
    salt: Buffer.from(upsertion.salt),
    saltedPassword: Buffer.from(upsertion.saltedPassword),
  }));
  const kept = { ...request, upsertions };
  return broker.controller.forward(alterUserScramCredentialsApi, kept, context);
}

export const alterUserScramCredentials = controllerRoute(alterUserScramCredentialsApi, handle);
