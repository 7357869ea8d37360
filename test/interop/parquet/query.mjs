// Prints the rows of a query as JSON.
import { DuckDBInstance } from "@duckdb/node-api";

const settings = { autoinstall_known_extensions: "false" };
const connection = await (await DuckDBInstance.create(":memory:", settings)).connect();
const result = await connection.runAndReadAll(process.argv[2]);
console.log(JSON.stringify(result.getRowObjectsJson()));
