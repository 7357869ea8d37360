import { APIS, testHeldRequests } from "./held-requests.fixture.ts";

for (const held of ["request", "response"] as const) {
  testHeldRequests({ subject: "commits", held, change: "a timeout" });
  for (const subject of Object.keys(APIS))
    for (const change of ["new records", "a rebalance", "an outage"] as const)
      testHeldRequests({ subject, held, change });
}
