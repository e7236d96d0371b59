import { describe, expect, it } from "vitest";
import { subjects } from "../fuse/testdata/subjects.ts";
import { codeCacheOf } from "./code-caches.ts";

it.each([
  ["app/__pycache__/ids.cpython-311.pyc", "Python"],
  ["/tmp/prefix/app/ids.cpython-313t.opt-1.pyc.139872", "Python"],
  ["/tmp/tsx-1000/17351-0a1b2c", "tsx"],
  ["node_modules/.cache/jiti/server.1a2b.mjs", "jiti"],
  ["__pycache__/state.json", undefined],
  ["data.pyc", undefined],
  [".cache/state.json", undefined],
  ["cache/wal", undefined],
  [".cache/deno/location_data/1a2b/kv.sqlite3", undefined],
])("%s belongs to the cache of %s", (path, tool) => {
  expect(codeCacheOf(path)).toBe(tool);
});

describe.each(subjects)("a %s disk", (_name, make) => {
  const CACHE = "ids.cpython-311.pyc";
  const bytes = new Uint8Array(20_000).fill(7);

  it("keeps a cache of code whole in a power loss, and tears the data beside it as before", () => {
    const losses = Array.from({ length: 10 }, (_, seed) => {
      const [disk, alone] = [[CACHE, "data"], ["data"]].map((files) => {
        const each = make(seed);
        for (const file of files) each.append(file, new Uint8Array(0));
        each.syncDirectory("");
        for (const file of files) each.append(file, bytes);
        return each;
      });
      const loss = disk.powerOff();
      expect(loss).toEqual({ ...alone.powerOff(), spared: ["Python"] });
      expect(Buffer.from(disk.read(CACHE)).equals(bytes)).toBe(true);
      return loss.files;
    });
    expect(losses).toContainEqual(["data"]);
  });

  it("flips no bit in such a cache", () => {
    const disk = make(1);
    disk.append(CACHE, bytes);
    disk.sync(CACHE);
    disk.syncDirectory("");
    expect(disk.inject({ kind: "bit-flip", file: "", bits: 1 })).toBe(0);
  });
});
