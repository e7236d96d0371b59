import { existsSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { CorpusDirectory } from "./corpus-directory.ts";

const draft = (seed: number) => ({ seed, workload: "set", faults: ["kill"], choices: { nodes: 3 } });

function store(): string {
  const home = mkdtempSync(join(tmpdir(), "faultline-corpus-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  return home;
}

it("keeps the drafts of two hunts, each once, and apart from other backends", () => {
  const home = store();
  const [a, b] = [0, 1].map(() => new CorpusDirectory(home, "kv", "simulated"));
  a?.write([draft(2), draft(3)]);
  b?.write([draft(3), draft(4)]);
  expect(a?.read().failing.toSorted((x, y) => x.seed - y.seed)).toEqual([2, 3, 4].map(draft));
  expect(new CorpusDirectory(home, "kv", "processes").read()).toEqual({
    failing: [],
    damaged: [],
  });
});

it("skips and removes a damaged file, and leaves those of other releases alone", () => {
  const corpus = new CorpusDirectory(store(), "kv", "simulated");
  corpus.write([draft(1)]);
  const files = ["0", "1", "2"].map((digit) => join(corpus.path, `${digit.repeat(16)}.json`));
  const [damaged, later, earlier] = files;
  writeFileSync(earlier, JSON.stringify({ version: 1, failing: false, draft: draft(3) }));
  writeFileSync(damaged, '{"version":1,"dra');
  writeFileSync(later, '{"version":2}');
  expect(corpus.read()).toEqual({ failing: [draft(1)], damaged: [damaged] });
  corpus.write([]);
  expect(files.map((file) => existsSync(file))).toEqual([false, true, true]);
});

it("forgets the oldest", () => {
  const corpus = new CorpusDirectory(store(), "kv", "simulated");
  corpus.write([draft(0)]);
  utimesSync(join(corpus.path, readdirSync(corpus.path)[0] as string), 1, 1);
  corpus.write(Array.from({ length: 50 }, (_, i) => draft(i + 1)));
  expect(corpus.read().failing).toHaveLength(50);
  expect(corpus.read().failing).not.toContainEqual(draft(0));
});
