/** The program of a network thread. */
import { verifyBatches } from "../../broker/produce/verify-batches.ts";
import { serveConnections } from "../../platform/node/network-threads/serve-connections.ts";

serveConnections(verifyBatches);
