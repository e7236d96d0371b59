/** Keeps what parsers and compilers have made of a module, for other threads and later commands. */
import fs from "node:fs";
import { join } from "node:path";
import { cacheDirectory } from "../../../cache-directory.ts";
import { codeHash } from "../../../code-hash.ts";
import { digestOf } from "../../../digest.ts";
import { debugging } from "../debugger.ts";

/** The cache begins anew each month, which bounds its size. */
const MONTH = new Date().toISOString().slice(0, 7);
/** Characters. Less is parsed faster than a file is written. */
export const WORTH_CACHING = 2_000;

let opened: { readonly folder: string; readonly version: string } | undefined;

/** `make` returns JSON that depends only on `inputs`. A cache that is damaged or cannot be written only costs time. */
export function cached<Result>(inputs: readonly string[], make: () => Result): Result {
  let file: string | undefined;
  try {
    if (debugging.active === undefined) {
      opened ??= open();
      file = join(opened.folder, hashOf([opened.version, ...inputs]));
      const [digest, text = ""] = fs.readFileSync(file, "utf8").split("\n");
      if (digest === digestOf(text)) return JSON.parse(text) as Result;
    }
  } catch {}
  const result = make();
  try {
    const text = JSON.stringify(result);
    if (file !== undefined) fs.writeFileSync(file, `${digestOf(text)}\n${text}`);
  } catch {}
  return result;
}

function open(): NonNullable<typeof opened> {
  const all = join(cacheDirectory(), "modules");
  const folder = join(all, MONTH);
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const month of fs.readdirSync(all))
    if (month < MONTH) fs.rmSync(join(all, month), { recursive: true, force: true });
  return { folder, version: hashOf([process.version, codeHash("guestModules")]) };
}

function hashOf(texts: readonly string[]): string {
  return digestOf(texts.map((text) => `${text.length} ${text}`).join(""));
}
