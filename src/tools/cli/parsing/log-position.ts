export { parseInstant, parsePosition, parseTime } from "../../changes/input/position.ts";
