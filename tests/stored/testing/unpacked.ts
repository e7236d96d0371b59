import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";

export const TESTDATA: string = fileURLToPath(new URL("../testdata/", import.meta.url));

/** Copies a folder of testdata/ to `path`, and unpacks its compressed files. */
export function unpack(folder: string, path: string): void {
  cpSync(join(TESTDATA, folder), path, { recursive: true });
  for (const file of readdirSync(path, { recursive: true, encoding: "utf8" }))
    if (file.endsWith(".gz"))
      writeFileSync(join(path, file.slice(0, -3)), gunzipSync(readFileSync(join(path, file))));
  // A project with a bundle beside it is at the last of the commits that its nights name.
  const bundle = join(TESTDATA, `${folder}.bundle`);
  if (existsSync(bundle))
    for (const words of [
      ["init", "--initial-branch=main"],
      ["fetch", bundle, "main"],
      ["reset", "--hard", "FETCH_HEAD"],
    ])
      execFileSync("git", words, { cwd: path, stdio: "pipe" });
}
