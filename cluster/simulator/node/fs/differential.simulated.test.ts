/**
 * Random sequences of `fs` calls have the same results, events and effects as a guest and under plain Node.
 * `FS_SEED` and `FS_SEQUENCES` try others.
 */
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, it, onTestFinished } from "vitest";
import { asGuest, plain, testdata } from "../testing/conformance.ts";

const { O_WRONLY, O_RDWR, O_CREAT, O_TRUNC, O_DIRECTORY, O_NOFOLLOW, COPYFILE_EXCL } = fs.constants;
const one = fc.constantFrom;
const entry = one("a", "b", "c");
const simple = fc.array(entry, { minLength: 1, maxLength: 2 }).map((entries) => entries.join("/"));
const odd = fc.oneof(
  simple.map((path) => `${path}/`),
  fc.tuple(entry, entry).map(([first, second]) => `${first}/../${second}`),
  fc.tuple(entry, simple).map((parts) => parts.join("/")),
  one(""),
);
const path = fc.oneof({ arbitrary: entry, weight: 4 }, { arbitrary: simple, weight: 3 }, odd);
const mode = one(0o777, 0o755, 0o700, 0o644, 0o500, 0o444, 0o300, 0o200, "600");
const flags = one(
  ...["r", "r+", "w", "w+", "wx", "a", "a+", "ax"],
  ...[O_CREAT, O_RDWR | O_CREAT, O_WRONLY | O_TRUNC, O_DIRECTORY, O_NOFOLLOW, O_CREAT | O_NOFOLLOW],
);
const text = one("", "x", "hello");
const time = one(1, 2.5, "3");
const size = fc.nat(12);
const position = fc.option(size, { freq: 2 });

const BY_PATH = {
  open: [path, flags, mode],
  readFile: [path],
  writeFile: [path, one("x", "hello"), fc.record({ flag: flags, mode }, { requiredKeys: [] })],
  appendFile: [fc.oneof({ arbitrary: path, weight: 9 }, one("x".repeat(256))), text],
  truncate: [path, size],
  copyFile: [path, path, one(0, COPYFILE_EXCL)],
  mkdir: [path, fc.record({ recursive: fc.boolean(), mode: one(0o777, 0o700) })],
  rmdir: [path],
  unlink: [path],
  rename: [path, path],
  link: [path, path],
  symlink: [fc.oneof(path, one("../a", "../b")), path],
  readlink: [path],
  realpath: [simple],
  readdir: [path, fc.record({ withFileTypes: fc.boolean() })],
  stat: [path],
  lstat: [path],
  access: [path, fc.nat(7)],
  chmod: [path, mode],
  utimes: [path, time, time],
  lutimes: [path, time, time],
  rm: [simple, fc.record({ recursive: fc.boolean(), force: fc.boolean() })],
};
const BY_DESCRIPTOR = {
  read: [one(1, 6), position],
  write: [one("x", "hello"), position],
  readFile: [],
  writeFile: [one("x", "hello")],
  ftruncate: [size],
  fchmod: [mode],
  futimes: [time, time],
  fstat: [],
  fsync: [],
};

const callsOf = (table: { readonly [name: string]: fc.Arbitrary<unknown>[] }, more: object) =>
  Object.entries(table).map(([name, given]) => ({
    arbitrary: fc.record(
      {
        form: one("sync", "callback", "promise"),
        name: fc.constant(name),
        given: fc.tuple(...given),
        ...more,
      },
      { noNullPrototype: true },
    ),
    // The others need something to work on.
    weight: ["open", "mkdir", "symlink", "link", "rename"].includes(name) ? 3 : 1,
  }));
const call = fc.oneof(...callsOf(BY_PATH, {}), ...callsOf(BY_DESCRIPTOR, { file: fc.nat(3) }));

function describe(before, node, guest) {
  const differing = Object.keys(node).filter(
    (key) => JSON.stringify(node[key]) !== JSON.stringify(guest[key]),
  );
  const parts = Object.fromEntries(differing.map((key) => [key, { node: node[key], guest: guest[key] }]));
  return JSON.stringify({ sequence: node.sequence, call: node.call, before, ...parts });
}

it("answers calls of fs as plain Node does", async () => {
  const { FS_SEED = 1, FS_SEQUENCES = 60 } = process.env;
  const options = { seed: Number(FS_SEED), numRuns: Number(FS_SEQUENCES), plugins: [fc.unbiased()] };
  const sequences = await fc.sample(fc.array(call, { minLength: 30, maxLength: 30 }), options);
  const home = fs.mkdtempSync(join(tmpdir(), "faultline-calls-"));
  onTestFinished(() => fs.rmSync(home, { recursive: true }));
  fs.writeFileSync(join(home, "calls.json"), JSON.stringify(sequences));
  const command = [testdata("fs-calls.cjs"), join(home, "calls.json")];
  const [expected, found] = [await plain(command), await asGuest(command)].map((output) =>
    output
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line)),
  );
  expect(expected).toHaveLength(sequences.flat().length);
  // After its first difference, a sequence says nothing more.
  const differences = new Map();
  for (const [i, line] of expected.entries())
    if (!differences.has(line.sequence) && JSON.stringify(found[i]) !== JSON.stringify(line))
      differences.set(line.sequence, describe(expected[i - 1]?.files, line, found[i] ?? {}));
  expect(differences.size, [...differences.values()].join("\n")).toBe(0);
});
