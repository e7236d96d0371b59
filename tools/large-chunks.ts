/**
 * Keeps the code of a run in few chunks. esbuild makes a chunk for each combination of `import()` targets that share
 * some code, which gives two hundred small files, and Node needs as long to find and link them as to compile them.
 * Almost every target is used together with the code of a run. If each target imports all that code, none divides it.
 */
import { basename, dirname, relative, resolve } from "node:path";
import type { Plugin } from "esbuild";
import { slashed } from "../cluster/files.ts";

/** These modules load the code of a run only when they need it. */
const LIGHT = ["src/cli/command-line.ts", "src/cli/commands/store/check.ts", "reports/explain/story.ts"];

/** The modules that a target is used with. Commands also share the code that reads flags and prints results. */
function companionsOf(target: string): readonly string[] {
  if (LIGHT.includes(target)) return LIGHT.slice(0, LIGHT.indexOf(target));
  return target.startsWith("src/cli/commands/")
    ? ["src/cli/command-line.ts", "src/cli/commands/run/run.ts"]
    : ["src/run/shrunk-run.ts"];
}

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
      contents: `${companionsOf(path)
        .map((each) => `import ${JSON.stringify(resolve(each))};`)
        .join("")} export * from "./${basename(path)}";`,
      resolveDir: resolve(dirname(path)),
    }));
  },
};
