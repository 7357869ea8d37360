import { testHeldRequests } from "./held-requests.fixture.ts";

testHeldRequests({ subject: "offsets", held: "response", change: "new records" });
