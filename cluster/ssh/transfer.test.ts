import fs from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { PassThrough } from "node:stream";
import { expect, it, onTestFinished } from "vitest";
import { Channel } from "../real/channel.ts";
import { Manifest } from "../real/project/manifest.ts";
import { type Receiver, receiverAt, sendFiles } from "./transfer.ts";

function folderOf(files: { readonly [path: string]: string | Buffer }): string {
  const home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "faultline-transfer-")));
  onTestFinished(() => fs.rmSync(home, { recursive: true }));
  for (const [path, content] of Object.entries(files)) {
    fs.mkdirSync(join(home, path, ".."), { recursive: true });
    fs.writeFileSync(join(home, path), content);
  }
  return home;
}

function channelTo(root: string): Channel<Receiver> {
  const [there, back] = [new PassThrough(), new PassThrough()];
  const [near, far] = [new Channel<Receiver>(back, there), new Channel(there, back)];
  far.serve(receiverAt(root));
  onTestFinished(() => {
    for (const end of [near, far]) end.close("the test is over");
  });
  return near;
}

it("sends a directory with empty files and holes", async () => {
  const log = Buffer.concat([Buffer.from("head"), Buffer.alloc(3 << 20), Buffer.from("tail")]);
  const home = folderOf({ "data/wal/log": log, "data/lock": "" });
  await sendFiles(channelTo(join(home, "copy")), [[join(home, "data"), "."]]);
  expect(fs.readFileSync(join(home, "copy/wal/log")).equals(log)).toBe(true);
  expect(fs.readFileSync(join(home, "copy/lock"), "utf8")).toBe("");
});

it("writes nothing outside of the receiver's folder", async () => {
  const home = folderOf({ file: "text" });
  await expect(sendFiles(channelTo(join(home, "copy")), [[join(home, "file"), "../copy2"]])).rejects.toThrow(
    /outside/,
  );
  expect(fs.readdirSync(home)).toEqual(["file"]);
});

it("brings what a script imports, with links and the dependencies of packages, and nothing else", () => {
  const needed = {
    "package.json": "{}",
    "server.ts":
      'import type { A } from "unused";\nimport "./lib/a.js";\nimport b from "b";\nimport "node:fs";',
    "lib/a.ts": 'new URL("../schema.sql", import.meta.url);',
    "schema.sql": "",
    "node_modules/.store/node_modules/b/package.json": '{ "dependencies": { "c": "1" } }',
    "node_modules/.store/node_modules/b/index.js": "",
    "node_modules/c/package.json": "{}",
    "node_modules/c/data.bin": "",
  };
  const home = folderOf({ ...needed, ".env": "", "other.ts": "", "node_modules/unused/package.json": "{}" });
  fs.symlinkSync(join(home, "node_modules/.store/node_modules/b"), join(home, "node_modules/b"));
  const manifest = new Manifest();
  manifest.add(join(home, "server.ts"));
  const paths = manifest.entries.map(({ path }) => relative(home, path));
  expect(paths.sort()).toEqual([...Object.keys(needed), "node_modules/b"].sort());
  expect(manifest.entries).toContainEqual({
    path: join(home, "node_modules/b"),
    link: ".store/node_modules/b",
  });
});
