export * from "../../changes/input/checks.ts";
