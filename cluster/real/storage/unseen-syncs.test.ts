import { expect, it } from "vitest";
import { syncsWholeDisk } from "./unseen-syncs.ts";

it.each([
  ["sh", "echo a >b; sync; echo ok", true],
  ["bash", "echo a >b\n  sync\necho ok", true],
  ["sh", 'echo a >b && /bin/sync -f "$dir"', true],
  ["python3", "os.sync()", true],
  ["node", 'execFileSync("sync", ["-f", "."])', true],
  ["sh", "echo a >b; sync b .", false],
  ["sh", "# a bug; sync\nrsync -f a; exec server --mode sync", false],
  ["python3", "def put(sync): os.fsync(1); self.sync()", false],
  ["node", 'const { sync } = options; if (sync) mode = "sync";', false],
])("a script for %s that says %j syncs its whole disk: %s", (program, text, expected) => {
  expect(syncsWholeDisk({ commands: [[program, "-c", text]], files: {} })).toBe(expected);
  expect(syncsWholeDisk({ commands: [[program, "./start"]], files: { start: text } })).toBe(expected);
});
