/**
 * Keeps the code of a run in few chunks. esbuild makes a chunk for each combination of `import()` targets that share
 * some code, which gives two hundred small files, and Node needs as long to find and link them as to compile them.
 * Almost every target is used together with the code of a run. If each target imports all that code, none divides it.
 */
import { basename, dirname, relative, resolve } from "node:path";
import type { Plugin } from "esbuild";
import { slashed } from "../cluster/files.ts";

/** The module that imports the code of a run. Commands also share the code that reads flags and prints results. */
const codeOfRun = (target: string): string =>
  resolve(target.startsWith("src/cli/commands/") ? "src/cli/commands/run/run.ts" : "src/run/shrunk-run.ts");
/** These modules work without the code of a run, and so does what they import. */
const INDEPENDENT = /^(cluster\/docker\/probe|src\/cli\/commands\/etcd\/kv|systems\/raftkv\/server\/)/;

const pathInTree = (file: string): string => slashed(relative(".", file));

export const largeChunks: Plugin = {
  name: "large chunks",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^\..*\.ts$/ }, ({ kind, path, importer, resolveDir }) => {
      if (kind !== "dynamic-import") return undefined;
      const target = pathInTree(resolve(resolveDir, path));
      const isIndependent = INDEPENDENT.test(target) || INDEPENDENT.test(pathInTree(importer));
      return isIndependent ? undefined : { path: target, namespace: "with-run" };
    });
    onLoad({ filter: /./, namespace: "with-run" }, ({ path }) => ({
      contents: `import ${JSON.stringify(codeOfRun(path))}; export * from "./${basename(path)}";`,
      resolveDir: resolve(dirname(path)),
    }));
  },
};
