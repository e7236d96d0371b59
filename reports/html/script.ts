/** The scripts of pages. In the package, bundle.ts replaces this module by one that returns their texts. */
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";

/** The script that every page has. */
export const frameScript = scriptOf("frame");
/** The script of a report. */
export const pageScript = scriptOf("main");
/** The script of a file of packed pages. */
export const packScript = scriptOf("pack");

function scriptOf(entry: string): () => string {
  let built: string | undefined;
  return () => {
    built ??= buildSync({
      entryPoints: [fileURLToPath(new URL(`../browser/${entry}.ts`, import.meta.url))],
      bundle: true,
      minify: true,
      target: "es2022",
      write: false,
    }).outputFiles[0]?.text;
    return built as string;
  };
}
