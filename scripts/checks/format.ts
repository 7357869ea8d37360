/** `npm run format [-- PATH…]`: formats the sources. */
import { binary, run, sourceFolders } from "../lib.ts";

const paths = process.argv.slice(2);
const outcome = await run(binary("oxfmt"), paths.length === 0 ? sourceFolders : paths);
process.stdout.write(outcome.output);
process.exitCode = outcome.code;
