/** The built command line on files as people have them, on files beyond the limits, and on a full disk. */
import { spawnSync } from "node:child_process";
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { program } from "../../cluster/installation.ts";
import { copyOf } from "../../tests/stored/testing/copy.ts";
import { faultline } from "../../tests/testing/command-line.ts";

let home: string;
beforeEach(() => {
  home = copyOf("0.1.0");
});
const call = (line: string) => faultline(line.split(" "), home);
const write = (name: string, text: string) => writeFileSync(join(home, name), text);
const json = (name: string) => JSON.parse(readFileSync(join(home, name), "utf8"));

it("a plan takes what flags take, and repeated flags add up", async () => {
  write("p.yaml", "duration: 0m2s\nconcurrency: 2n\nfaults: none\nrate: 5\n");
  const { stderr } = await call("run -c p.yaml -n 3 -f kill -f pause --set etcd.electionMs=500");
  expect(json("store/latest/plan.json")).toMatchObject({
    duration: 2,
    concurrency: 6,
    faults: ["kill", "pause"],
  });
  expect(stderr).toMatch(/^warning: --set etcd\.electionMs has no effect/);
});

const hundred = JSON.stringify([...Array(100).keys()]);
const wide = `{ rate: ${hundred}, duration: ${hundred}, timeout: ${hundred}, budget: ${hundred} }`;

it.each([
  ["run -c", "workloadOptions: &a { keys: *a }", /an alias contains itself/],
  ["suite", `{ name: s, matrices: [{ name: m, vary: ${wide} }] }`, /has 100000000 tests/],
  ["tune", `{ name: s, question: q, metrics: [latency], vary: ${wide} }`, /has 100000000 configurations/],
])("%s refuses what is beyond the limits in one line", async (command, text, message) => {
  write("f.yaml", text);
  const { status, stderr } = await call(`${command} f.yaml`);
  expect(stderr).toMatch(message);
  expect([status, stderr]).toEqual([254, expect.stringMatching(/^faultline: f\.yaml: .*\n$/)]);
});

it("a suite runs again what the harness broke", async () => {
  await call("suite suite.yaml --jobs 1 --store own");
  const [night] = globSync("own/suites/nightly/2*", { cwd: home });
  const trials = readFileSync(join(home, night, "trials.jsonl"), "utf8");
  write(`${night}/trials.jsonl`, trials.replace('"status":"valid"', '"status":"broken"'));
  expect(await call(`suite --resume ${night} --jobs 1`)).toMatchObject({ status: 1 });
  expect(json(`${night}/summary.json`)).toMatchObject({ done: 5, broken: [] });
});

// The journal fills the small disk, and what is written after it the larger one.
it.each([
  ["run -d 20s -s 1", "16k", 254],
  ["run -c plan.yaml", "64k", 254],
  // This suite finds a violation, which matters more than the disk.
  ["suite suite.yaml --jobs 1", "16k", 1],
])("%s says in one line that a disk of %s is full", (line, size, code) => {
  const script = `mkdir small && mount -t tmpfs -o size=${size} small small && exec "$@" --store small`;
  const words = [
    "-Urm",
    "sh",
    "-c",
    script,
    "sh",
    process.execPath,
    program("src/cli/main"),
    ...line.split(" "),
  ];
  const { status, stdout, stderr } = spawnSync("unshare", words, { cwd: home, encoding: "utf8" });
  expect(stderr).toMatch(
    code === 1 ? /^warning:.* the disk is full/m : /faultline:.* the disk is full; free some space.*\n$/,
  );
  expect(stderr).not.toMatch(/\n +at /);
  expect([status, /^INVALID/m.test(stdout)]).toEqual([code, code === 1]);
});
