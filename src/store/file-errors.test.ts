import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { UsageError } from "../../core/usage-error.ts";
import { requireWritable } from "./file-errors.ts";

it.each([
  [tmpdir(), "is a directory"],
  ["", "is a directory"],
  [join(tmpdir(), "faultline-no-such-directory", "page.html"), "cannot be written (ENOENT)"],
  [join(process.execPath, "page.html"), "cannot be written (ENOTDIR)"],
])("%j is refused as a file to write", (path, message) => {
  expect(() => requireWritable("--page", path)).toThrow(UsageError);
  expect(() => requireWritable("--page", path)).toThrow(message);
});

it("a new file in a writable directory is accepted", () => {
  expect(() => requireWritable("--page", join(tmpdir(), "faultline-new-page.html"))).not.toThrow();
});
