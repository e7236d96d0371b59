/** The libraries that the package has in itself, and their licences. */
import fs from "node:fs";
import { createRequire } from "node:module";
import { join, relative } from "node:path";
import { build, type Metafile } from "esbuild";

/**
 * These libraries or their dependencies have install scripts, for which pnpm refuses an installation. They work without
 * the scripts, so the package carries them instead of depending on them. With each are the folders that it reads.
 */
export const CARRIED: { readonly [name: string]: readonly string[] } = {
  "@grpc/grpc-js": [],
  dockerode: ["lib/proto"],
  // Its program comes from the package's optional dependencies.
  esbuild: [],
};

/** Bundles each into dist/node_modules, where all of dist/ finds it by its usual name. */
export function carryLibraries(): Promise<Metafile[]> {
  fs.rmSync("dist/node_modules", { recursive: true, force: true });
  return Promise.all(Object.entries(CARRIED).map(([name, folders]) => carry(name, folders)));
}

async function carry(name: string, folders: readonly string[]): Promise<Metafile> {
  const [from, to] = [fs.realpathSync(join("node_modules", name)), join("dist/node_modules", name)];
  const entry = createRequire(import.meta.url).resolve(name);
  const { metafile } = await build({
    entryPoints: [entry],
    outfile: join(to, relative(from, entry)),
    bundle: true,
    platform: "node",
    target: "node20",
    // The library of SSH does without its native addons.
    external: [...Object.keys(CARRIED), "cpu-features", "*.node"],
    tsconfigRaw: {},
    metafile: true,
    logLevel: "warning",
  });
  const { version, license, main } = manifestIn(from);
  const manifest = { name, version, license, main, type: "commonjs" };
  fs.writeFileSync(join(to, "package.json"), JSON.stringify(manifest));
  for (const folder of folders) fs.cpSync(join(from, folder), join(to, folder), { recursive: true });
  return metafile;
}

/** Collects the licences and notices of the packages that these bundles were made of. */
export function writeLicences(bundles: readonly Metafile[]): void {
  const folders = bundles
    .flatMap(({ inputs }) => Object.keys(inputs))
    .flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  const sections = [...new Set(folders)].sort().map((folder) => {
    const { name, version, license } = manifestIn(folder);
    const texts = fs
      .readdirSync(folder)
      .filter((file) => /^(licen[cs]e|notice|copying)/i.test(file))
      .map((file) => fs.readFileSync(join(folder, file), "utf8").trim());
    return [`===== ${name} ${version}${license ? ` (${license})` : ""}`, ...texts].join("\n\n");
  });
  fs.writeFileSync("dist/THIRD-PARTY-LICENSES.txt", `${sections.join("\n\n")}\n`);
}

function manifestIn(folder: string): {
  readonly [field in "name" | "version" | "license" | "main"]?: string;
} {
  return JSON.parse(fs.readFileSync(join(folder, "package.json"), "utf8"));
}
