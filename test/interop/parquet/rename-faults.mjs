// With FAULT="SIGKILL after 3", the process sends itself that signal right after its third rename.
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

const [signal, moment, number] = process.env.FAULT.split(" ");
const { rename } = fs.promises;
let renames = 0;

function strike() {
  fs.writeSync(1, `${signal}\n`);
  process.kill(process.pid, signal);
}

fs.promises.rename = async (from, to) => {
  const isDue = ++renames === Number(number);
  if (isDue && moment === "before") strike();
  await rename(from, to);
  if (isDue && moment === "after") strike();
};
syncBuiltinESMExports();
