/** Searches everything that commands have written for secrets. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync, inflateRawSync } from "node:zlib";
import { filesOf } from "../../store/run-files.ts";

/** A text with the data and the pages that are compressed in it. */
function unpacked(text: string): string {
  return text.replace(/<script type=\\*"text\/plain\\*"[^>]*>([^<]*)/g, (_, packed: string) =>
    unpacked(inflateRawSync(Buffer.from(packed, "base64")).toString()),
  );
}

/** For each file below `folder` in which `secret` matches, its path and the text around the first match. */
export async function leaksIn(folder: string, secret: RegExp, exempt = /^$/): Promise<string[]> {
  const files = (await filesOf(folder)).filter(({ path }) => !exempt.test(path));
  return files.flatMap(({ path }) => {
    const bytes = readFileSync(join(folder, path));
    const text = unpacked((path.endsWith(".gz") ? gunzipSync(bytes) : bytes).toString());
    const at = text.search(secret);
    return at < 0 ? [] : `${path}: ${text.slice(Math.max(0, at - 80), at + 40)}`;
  });
}
