/** For `node --import`: the process and the threads that it starts get the processors only when others wait. */
import { constants, setPriority } from "node:os";

setPriority(constants.priority.PRIORITY_LOW);
