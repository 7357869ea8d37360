import { addressFlag, literal, program, shellWord, type Snippets } from "./snippets.ts";

export function causesSnippets(of: "group" | "topic", name: string): Snippets {
  return {
    cli: `moldau group failures ${of === "topic" ? "--topic " : ""}${shellWord(name)}${addressFlag()}`,
    typescript: program(
      `const { causes } = await kafka.admin.deadLetters({ ${of}: ${literal(name)} });\nconsole.log(causes);`,
    ),
  };
}
