/**
 * Refuses a Node version that is too old, before it causes an unclear error elsewhere. Every entry point of
 * the package imports this file first.
 */
const OLDEST = 26;
const { node, bun, deno } = process.versions;

// Bun and Deno report a version of Node that says little about their features.
if (Number.parseInt(node, 10) < OLDEST && bun === undefined && deno === undefined) {
  throw new Error(`moldau needs Node ${OLDEST} or newer, but this is ${node}`);
}
