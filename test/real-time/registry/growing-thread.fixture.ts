/** The program of a thread that grows one structure without end, in the way that a message names. */
import { parentPort } from "node:worker_threads";

parentPort?.on("message", (way: "map" | "list" | "text") => {
  const [map, list] = [new Map<string, object>(), new Array<number>()];
  for (let at = 0, text = "x"; ; at++) {
    if (way === "map") map.set(`key ${at}`, { at });
    else if (way === "list") list.push(at + 0.5);
    else text = JSON.stringify(text + text);
  }
});
