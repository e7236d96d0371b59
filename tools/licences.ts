/** The licences of the libraries that the bundles in dist/ contain. */
import fs from "node:fs";
import { join } from "node:path";
import type { Metafile } from "esbuild";

export function writeLicences(bundles: readonly Metafile[]): void {
  const inputs = [...new Set(bundles.flatMap((bundle) => Object.keys(bundle.inputs)))].sort();
  const folderOf = (path: string): string | undefined =>
    /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0];
  const sections = [...new Set(inputs.flatMap((path) => folderOf(path) ?? []))].map((folder) => {
    const { name, version, license = "" } = JSON.parse(read(join(folder, "package.json")));
    const files = fs.readdirSync(folder).filter((file) => /^(licen[cs]e|notice|copying)/i.test(file));
    const texts =
      files.length > 0
        ? files.map((file) => read(join(folder, file)))
        : fromHeaders(inputs.filter((path) => folderOf(path) === folder));
    return [`===== ${name} ${version} ${license}`.trim(), ...texts].join("\n\n");
  });
  fs.writeFileSync("dist/THIRD-PARTY-LICENSES.txt", `${sections.join("\n\n")}\n`);
}

/** For a package without a file of its licence. Apache's header only refers to the text, which is also Faultline's. */
function fromHeaders(modules: readonly string[]): string[] {
  const headers = new Set(
    modules.flatMap((path) => /^\/\/ Copyright.*\n(?:\/\/.*\n)*/m.exec(read(path))?.[0] ?? []),
  );
  const texts = [...headers].map((header) => header.replaceAll(/^\/\/ ?/gm, "").trim());
  return texts.some((text) => text.includes("Apache License")) ? [...texts, read("LICENSE")] : texts;
}

function read(file: string): string {
  return fs.readFileSync(file, "utf8").trim();
}
