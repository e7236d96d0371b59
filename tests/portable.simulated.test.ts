/** What works with only Node, on macOS and Windows too. On Linux, the commands run under an imitation of those. */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { MAIN } from "../src/cli/testing/main.ts";

const IMITATION = fileURLToPath(new URL("testdata/not-linux.cjs", import.meta.url));
// Its name needs escaping in shells and in URLs.
const cwd = fs.mkdtempSync(join(fs.realpathSync.native(tmpdir()), "portable é #"));
const env = {
  ...process.env,
  NO_COLOR: "1",
  DOCKER_HOST: `unix://${join(cwd, "no-daemon")}`,
  ...(process.platform === "linux" && { NODE_OPTIONS: `--require ${JSON.stringify(IMITATION)}` }),
};
afterAll(() => fs.rmSync(cwd, { recursive: true, maxRetries: 5 }));

/** Returns all that the command has printed. */
function faultline(line: string, expected = 0, input = ""): string {
  const words = [...MAIN, ...line.split(" ")];
  const { status, stdout, stderr } = spawnSync(process.execPath, words, {
    cwd,
    env,
    input,
    encoding: "utf8",
  });
  expect(status, stdout + stderr).toBe(expected);
  expect(stderr).not.toMatch(/could not/i);
  return stdout + stderr;
}

const read = (path: string): string => fs.readFileSync(resolve(cwd, path), "utf8");
const linksIn = (page: string): string[] =>
  [...page.matchAll(/<a [^>]*href="([^"#:]+)"/g)].map(([, link = ""]) => link);

it("runs the demo", () => {
  expect(faultline("demo")).toMatch(/stale read/i);
});

it("writes a project, and runs its suite in workers", () => {
  expect(faultline("init cluster")).toMatch(/wrote \.faultline\/faultline-.*\.tgz/);
  fs.writeFileSync(join(cwd, "suite.yaml"), read("suite.yaml").replaceAll("\n", "\r\n"));
  expect(
    faultline("suite suite.yaml --seed 1 --trials 1 --jobs 2 --set rate=10 --set place=simulated"),
  ).toMatch(/tests? passed/);
});

it("tunes", () => {
  faultline("tune tuning.yaml --seed 1 --trials 2 --jobs 1 --page tuning.html");
  expect(read("tuning.html")).toContain("electionTicks");
});

it("reproduces a failure, and reports it without this machine's paths", () => {
  // Shells differ in what they make of backslashes.
  expect(faultline("repro split-brain")).not.toMatch(/npx faultline .*\\/);
  const report = read(faultline("report").split("\n")[0] ?? "");
  expect(report).toContain('aria-label="invalid"');
  expect(report).not.toContain(basename(cwd));
});

it("checks the latest run, and a piped history with the line endings of Windows", () => {
  expect(faultline("check store/latest", 1)).toContain("INVALID");
  const history = [
    "{:process 0 :type :invoke :f :write :value 1}",
    "{:process 0 :type :ok :f :write :value 1}",
    "{:process 1 :type :invoke :f :read :value nil}",
    "{:process 1 :type :ok :f :read :value 2}",
  ];
  expect(faultline("check -", 1, history.join("\r\n"))).toContain("INVALID");
});

it("names etcd.image, since containers cannot run this machine's etcd", () => {
  expect(faultline("run --system etcd --place docker --faults none", 254)).toContain("--set etcd.image=");
});

it("serves the store, with links that lead somewhere", async () => {
  const server = spawn(process.execPath, [...MAIN, "serve", "--port", "0"], { cwd, env });
  const closed = once(server, "close");
  onTestFinished(async () => {
    server.kill();
    await closed;
  });
  const { value: line } = await createInterface(server.stdout)[Symbol.asyncIterator]().next();
  const origin = /http:\/\/[\w.]+:\d+/.exec(line)?.[0];
  const get = async (url: URL): Promise<string> => {
    const response = await fetch(url);
    expect(response.status, url.href).toBe(200);
    return response.text();
  };
  for (const list of ["/runs/", "/suites/", "/suites/cluster/", "/tunings/"]) {
    const url = new URL(list, origin);
    const links = linksIn(await get(url));
    expect(links.join(" ")).toMatch(new RegExp(`${list}\\w`));
    for (const link of new Set(links)) await get(new URL(link, url));
  }
});
