/** The files that `npm run docs` writes, besides `docs/reference/api`. */
import { departuresDocument } from "./departures-document.ts";
import { formatsDocument } from "./formats-document.ts";
import { wasmModule } from "../build/wasm-module.ts";
import { permissionsDocument } from "./permissions-document.ts";
import { modulePicture, producePicture } from "./pictures.ts";
import { settingsDocument } from "./settings-document.ts";
import { streamRulesDocument } from "./stream-rules-document.ts";

export const generatedDocuments: ReadonlyMap<string, () => string> = new Map([
  ["docs/reference/settings.md", settingsDocument],
  ["docs/internals/formats.md", formatsDocument],
  ["docs/reference/stream-rules.md", streamRulesDocument],
  ["docs/security/permissions.md", permissionsDocument],
  ["docs/reference/kafka-differences.md", departuresDocument],
  ["docs/images/modules.svg", modulePicture],
  ["docs/images/produce.svg", producePicture],
  ["src/common/core/crc32c-fold-module.ts", () => wasmModule("src/common/core/crc32c-fold.wat")],
  ["src/common/records/lz4-block-module.ts", () => wasmModule("src/common/records/lz4-block.wat")],
  [
    "src/server/storage/cleaner/key-scan-module.ts",
    () => wasmModule("src/server/storage/cleaner/key-scan.wat"),
  ],
]);
