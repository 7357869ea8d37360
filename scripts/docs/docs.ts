/** `npm run docs`: writes the generated documents, and adds new output fields of commands to their list. */
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { apiDocuments } from "./api-document.ts";
import { generatedDocuments } from "./generated-documents.ts";
import { root } from "../lib.ts";
import { extendList, LIST_FILE } from "../output-fields/field-list.ts";

const documents = await apiDocuments();
for (const [path, make] of generatedDocuments) documents.set(path, make());

fs.rmSync(join(root, "docs/reference/api"), { recursive: true, force: true });
for (const [path, text] of documents) {
  fs.mkdirSync(dirname(join(root, path)), { recursive: true });
  fs.writeFileSync(join(root, path), text);
  console.log(path);
}
await extendList();
console.log(LIST_FILE);
