/** What follows the compiler: the entry points of dist/, the server in one file, and a record of what they were made of. */
import { chmodSync, rmSync, writeFileSync } from "node:fs";
import { type BuildOptions, build, buildSync, type Metafile, type Plugin } from "esbuild";
import { hashesOfSource } from "./cluster/code-hash.ts";
import { CHUNKED_PROGRAMS, STANDALONE_PROGRAMS } from "./cluster/installation.ts";
import manifest from "./package.json" with { type: "json" };
import { frameScript, packScript, pageScript } from "./reports/html/script.ts";
import { INPUTS, inputsOf, recordInputs } from "./src/store/stale-build.ts";
import { bundleDeferredLibraries, deferredLibraries, withoutLocales } from "./tools/deferred-libraries.ts";
import { largeChunks } from "./tools/large-chunks.ts";
import { writeLicences } from "./tools/licences.ts";
import { exportedDeclarations, writePackingRules } from "./tools/packing-rules.ts";
import { restoreSchemaComments } from "./tools/schema-comments.ts";
import { buildSupervisor } from "./tools/supervisor.ts";

const common = { platform: "node", target: "node26", logLevel: "warning" } satisfies BuildOptions;
const bundled = {
  ...common,
  bundle: true,
  metafile: true,
  format: "esm",
  // CommonJS libraries require Node's modules.
  banner: {
    js: 'import { createRequire as requireAt } from "node:module"; const require = requireAt(import.meta.url);',
  },
} satisfies BuildOptions;

/**
 * The bundles contain each development dependency that they import, and load the other libraries from the installation.
 * Zod is installed only for its types, since Node is slow to find and link its modules.
 */
const EXTERNAL = Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies }).filter(
  (name) => name !== "zod",
);

/** Puts the script of reports in place of the module that builds it, in the bundles and among the single modules. */
function builtScript(): Plugin {
  const contents = Object.entries({ frameScript, pageScript, packScript })
    .map(([name, script]) => `export const ${name} = () => ${JSON.stringify(script())};\n`)
    .join("");
  writeFileSync("dist/reports/html/script.js", contents);
  return {
    name: "page script",
    setup: ({ onLoad }) => onLoad({ filter: /reports.html.script\.ts$/ }, () => ({ contents })),
  };
}

/** Node takes longer to find and link a thousand modules than a short run lasts. The entry points share chunks, and so state. */
async function bundlePackage(): Promise<Metafile> {
  rmSync("dist/bundle", { recursive: true, force: true });
  const { metafile } = await build({
    ...bundled,
    plugins: [builtScript(), deferredLibraries, largeChunks],
    entryPoints: CHUNKED_PROGRAMS.map((path) => `${path}.ts`),
    external: EXTERNAL,
    splitting: true,
    outbase: ".",
    outdir: "dist",
    chunkNames: "bundle/[name]-[hash]",
  });
  minifyCharts(metafile);
  buildSupervisor();
  chmodSync("dist/src/cli/main.js", 0o755);
  buildSync({
    ...common,
    // Users' services load this file, on their own versions of Node.
    target: "node20",
    entryPoints: ["cluster/real/assert.ts"],
    format: "cjs",
    outfile: "dist/assert.cjs",
  });
  return metafile;
}

/** Vega's chunks are large, and have none of Faultline's code, whose names stack traces need. */
function minifyCharts({ outputs }: Metafile): void {
  const entryPoints = Object.entries(outputs).flatMap(([file, { inputs }]) => {
    const paths = Object.keys(inputs);
    const isVega = paths.some((path) => path.includes("node_modules/vega"));
    return isVega && paths.every((path) => path.includes("node_modules/")) ? file : [];
  });
  buildSync({
    ...common,
    entryPoints,
    format: "esm",
    minify: true,
    lineLimit: 500,
    outdir: "dist/bundle",
    allowOverwrite: true,
  });
}

function bundleStandalonePrograms(): Metafile {
  const { metafile } = buildSync({
    ...bundled,
    banner: {},
    entryPoints: STANDALONE_PROGRAMS.map((path) => `${path}.ts`),
    outbase: ".",
    outdir: "dist",
  });
  for (const { entryPoint, inputs } of Object.values(metafile.outputs))
    if ("cluster/installation.ts" in inputs)
      throw new Error(
        `${entryPoint} runs outside the installation, so it must not import cluster/installation.ts`,
      );
  return metafile;
}

/** What the backend `ssh` sends to each host: the agent, and the programs that it starts, at their usual paths. */
async function bundleAgent(): Promise<Metafile> {
  rmSync("dist/agent", { recursive: true, force: true });
  const { metafile } = await build({
    ...bundled,
    plugins: [withoutLocales],
    entryPoints: [
      "cluster/ssh/agent/main.ts",
      "cluster/processes/reaper.ts",
      "cluster/fuse/server.ts",
      "cluster/real/network/relay.ts",
      "cluster/real/network/tunnel/gate.ts",
    ],
    splitting: true,
    outbase: ".",
    outdir: "dist/agent",
    chunkNames: "bundle/[name]-[hash]",
  });
  return metafile;
}

async function bundleServer(): Promise<Metafile> {
  const [entryPoints, plugins] = [["src/cli/kv-main.ts"], [builtScript(), withoutLocales]];
  const { metafile } = await build({
    ...bundled,
    entryPoints,
    plugins,
    minifySyntax: true,
    legalComments: "none",
    outfile: "dist/faultline-kv.mjs",
  });
  // A guest's ES modules are parsed and rewritten first, which takes seconds for one of this size. It only serves, so
  // it does without the library of gRPC clients.
  await build({
    ...common,
    entryPoints,
    plugins,
    bundle: true,
    format: "cjs",
    minifySyntax: true,
    legalComments: "none",
    alias: { "@grpc/grpc-js": "data:text/javascript,module.exports = { makeGenericClientConstructor() {} }" },
    outfile: "dist/faultline-kv-guest.cjs",
  });
  return metafile;
}

// The inputs are read first, so that a file which is saved during the build makes it stale.
const inputs = inputsOf(".");
rmSync(INPUTS, { force: true });
writeFileSync("dist/code-hashes.json", JSON.stringify(hashesOfSource(".")));
writeLicences([
  await bundlePackage(),
  ...bundleDeferredLibraries(),
  bundleStandalonePrograms(),
  await bundleAgent(),
  await bundleServer(),
]);
for (const file of exportedDeclarations()) restoreSchemaComments(`dist/${file}`);
writePackingRules();
recordInputs(".", inputs);
