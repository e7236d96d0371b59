/** Where Faultline keeps what it can make again. */
import fs from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { UsageError } from "../core/usage-error.ts";

/** The user's cache, or for a user without a home a private directory among the temporary files. */
export function cacheDirectory(): string {
  const uid = process.getuid?.();
  const usual = (): string => join(process.env.XDG_CACHE_HOME || join(homedir(), ".cache"), "faultline");
  for (const locate of [usual, () => join(tmpdir(), `faultline-cache-${uid}`)]) {
    try {
      const directory = locate();
      fs.mkdirSync(directory, { recursive: true, mode: 0o700 });
      fs.accessSync(directory, fs.constants.W_OK);
      if (uid === undefined || fs.lstatSync(directory).uid === uid) return directory;
    } catch {
      // The next one may do.
    }
  }
  throw new UsageError("there is no directory for a cache; set XDG_CACHE_HOME to a writable one");
}
