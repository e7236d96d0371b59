/** The script of a report. In the package, bundle.ts replaces this module by one that returns the text. */
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";

let built: string | undefined;

export function pageScript(): string {
  built ??= buildSync({
    entryPoints: [fileURLToPath(new URL("../browser/main.ts", import.meta.url))],
    bundle: true,
    minify: true,
    target: "es2022",
    write: false,
  }).outputFiles[0]?.text;
  return built as string;
}
