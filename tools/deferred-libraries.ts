/**
 * Makes the bundled package load a large library when one of its exports is first read. The source imports these
 * libraries as usual, and the functions that use them stay synchronous.
 */
import { createRequire } from "node:module";
import { buildSync, type Metafile, type Plugin } from "esbuild";

const require = createRequire(import.meta.url);

/** These libraries are loaded from node_modules. */
const INSTALLED = ["@grpc/grpc-js", "csv-parse", "tar-fs", "tar-stream"];
/** These libraries have many small modules, so each becomes one file in dist/bundle/. */
const BUNDLED = {
  "protobuf.cjs": ["@bufbuild/protobuf", "@bufbuild/protobuf/wkt"],
  "yaml.cjs": ["yaml"],
};
/** The imports of this module are not deferred. */
const PRELOADER = /cluster.simulator.libraries\.ts$/;
/** Zod's messages in other languages, which are half of its code. Users can reach them as `z.locales`. */
const LOCALES = "zod/v4/locales";

const fileOf = (library: string): string | undefined =>
  Object.entries(BUNDLED).find(([, libraries]) => libraries.includes(library))?.[0];

/** An expression that loads the library. esbuild's `require` lies in a chunk, so paths start from dist/bundle/. */
function loading(library: string): string {
  const file = fileOf(library);
  return `require(${JSON.stringify(file === undefined ? library : `./${file}`)})`;
}

/** The source of a module with the library's exports. esbuild reads an export of CommonJS anew at each use. */
function stubOf(library: string): string {
  const names = Object.keys(require(library)).filter((name) => name !== "default");
  const load = `let library; const load = () => (library ??= ${loading(library)});`;
  if (library === LOCALES)
    return load + names.map((name) => `export const ${name} = () => load().${name}();`).join("");
  const members = names.map((name) =>
    // The generated code of each gRPC service calls this function as soon as it is imported.
    name === "makeGenericClientConstructor"
      ? `${name}: (...service) => function (...options) { return new (load().${name}(...service))(...options); }`
      : `get ${name}() { return load().${name}; }`,
  );
  return `${load} module.exports = { ${members.join(", ")} };`;
}

export const deferredLibraries: Plugin = {
  name: "deferred libraries",
  setup({ onResolve, onLoad }) {
    const libraries = [...INSTALLED, ...Object.values(BUNDLED).flat()];
    for (const [namespace, sourceOf] of Object.entries({ deferred: stubOf, preloaded: loading })) {
      onResolve({ filter: /./, namespace }, ({ path }) => ({ path, external: true }));
      onLoad({ filter: /./, namespace }, ({ path }) => ({ contents: sourceOf(path) }));
    }
    onResolve({ filter: new RegExp(`^(${libraries.join("|")})$`) }, ({ path, importer }) => ({
      path,
      namespace: PRELOADER.test(importer) ? "preloaded" : "deferred",
    }));
    onResolve({ filter: /\/locales\/index\.js$/ }, ({ importer }) =>
      /node_modules.zod\b/.test(importer) ? { path: LOCALES, namespace: "deferred" } : undefined,
    );
  },
};

/** For programs that run no code of users, and so never need Zod's messages in other languages. */
export const withoutLocales: Plugin = {
  name: "without locales",
  setup: ({ onLoad }) => onLoad({ filter: /zod.v4.locales.index\.js$/ }, () => ({ contents: "export {};" })),
};

/** Writes the files that the stubs load. */
export function bundleDeferredLibraries(): Metafile[] {
  return Object.entries(BUNDLED).map(
    ([file, libraries]) =>
      buildSync({
        stdin: { contents: libraries.map(reexporting).join("\n"), resolveDir: "." },
        bundle: true,
        metafile: true,
        minifyWhitespace: true,
        lineLimit: 500,
        platform: "node",
        target: "node26",
        outfile: `dist/bundle/${file}`,
      }).metafile,
  );
}

const reexporting = (library: string): string => `export * from "${library}";`;
