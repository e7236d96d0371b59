/** Nights of a suite in a Git repository, through the built command line. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { faultline, started } from "../../tests/testing/command-line.ts";
import type { SuiteOutcome } from "../campaign/suite/conclusion.ts";
import { commitsOf, labelOf } from "./words.ts";

const PLAIN = { name: "plain", base: { nodes: 1, duration: 1, faults: [] } };
const reads = (consistency: string) => ({
  name: "reads",
  first: 1,
  base: {
    nodes: 3,
    duration: 10,
    rate: 10,
    faults: ["partition"],
    faultInterval: 2,
    workloadOptions: { consistency },
  },
});

function repository() {
  const home = mkdtempSync(join(tmpdir(), "faultline-regression-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const git = (line: string): string =>
    execFileSync("git", `-c user.name=a -c user.email=a@example.invalid ${line}`.split(" "), {
      cwd: home,
      encoding: "utf8",
    }).trim();
  git("init -q");
  const call = (line: string) => faultline(line.split(" "), home);
  /** Commits a suite with these matrices, and returns the short hash. */
  const commit = (...matrices: object[]): string => {
    writeFileSync(join(home, "s.json"), JSON.stringify({ name: "s", matrices }));
    git("add s.json");
    git("commit -q --allow-empty -m next");
    return git("rev-parse --short=7 HEAD");
  };
  const night = async (flags = "") => {
    const { status, stdout, stderr } = await call(
      `suite s.json --jobs 1 --shrink-budget 0 -v --json${flags}`,
    );
    const { tracked = [], ...outcome }: SuiteOutcome = JSON.parse(stdout);
    const files = ["index.html", "summary.md"].map((file) =>
      readFileSync(join(home, outcome.directory, file), "utf8"),
    );
    return { ...outcome, tracked, result: [status, ...tracked.map(labelOf)], outputs: [stderr, ...files] };
  };
  return { home, git, call, commit, night };
}

it("names the commit at which a finding has come back, in every output", async () => {
  const { home, commit, night } = repository();
  const first = commit(reads("serializable"));
  const found = await night();
  expect(found).toMatchObject({ result: [1, "new"], commit: { isDirty: false } });
  for (const output of found.outputs) expect(output).toMatch(new RegExp(`commit (<code>)?${first}`));
  const [{ id }] = found.tracked;

  const fixed = commit(reads("linearizable"));
  expect((await night()).result).toEqual([0, "passing"]);

  const broken = commit(reads("serializable"));
  const back = await night();
  expect(back).toMatchObject({ result: [1, "regressed"], tracked: [{ id }] });
  for (const output of back.outputs)
    expect(output).toMatch(new RegExp(`([Ss]een|failed) at commit ${broken}`));

  commit(reads("serializable"));
  const { appeared } = back.tracked[0];
  expect(appeared?.after?.hash.slice(0, 7)).toBe(fixed);
  expect(await night()).toMatchObject({ result: [1, "regressed"], tracked: [{ id, appeared }] });

  // What a CI cache keeps is enough for every link of serve.
  for (const name of readdirSync(join(home, "store")))
    if (!["suites", "findings"].includes(name)) rmSync(join(home, "store", name), { recursive: true });
  const [line] = await once(started(["serve", "--port", "0"], home).stdout!, "data");
  const origin = /^http:\/\/[^/]+/.exec(String(line))![0];
  const front = await (await fetch(`${origin}/findings/`)).text();
  expect(front).toMatch(new RegExp(`>regressed<.*${id}.*seen at commit ${broken}`, "s"));
  const page = await (await fetch(`${origin}/${found.directory.replace("store/", "")}/`)).text();
  const links = [...(front + page).matchAll(/href="(\/[^"]*)"/g)].map(([, link]) => link);
  expect(new Set(links.filter((link) => link.endsWith("report.html"))).size).toBe(3);
  for (const link of links) expect([link, (await fetch(origin + link)).status]).toEqual([link, 200]);
});

it("blames no commit for an experiment with --set", async () => {
  const { call, commit, night } = repository();
  const first = commit({ ...reads("serializable"), untilBudget: true });
  await call(`accept ${(await night()).tracked[0].id} --reason soon`);
  const experiment = await night(" --set workloadOptions.consistency=linearizable --trials 1 --budget 1h");
  expect(experiment.result).toEqual([0]);
  for (const output of experiment.outputs)
    expect(output).toContain("--set workloadOptions.consistency=linearizable");
  expect(experiment.outputs[0]).toContain(
    "--trials ends each test of reads after 1 seed, in spite of untilBudget",
  );
  commit(reads("serializable"));
  const { result, tracked } = await night();
  expect([result, commitsOf(tracked[0])]).toEqual([[0, "accepted"], `seen at commit ${first}`]);
});

it("neither resumes nor merges the trials of two commits, and records a change between them", async () => {
  const { home, git, call, commit } = repository();
  const shard = async (index: number) =>
    JSON.parse((await call(`suite s.json --jobs 1 --shard ${index}/2 --json`)).stdout).directory;
  const one = commit({ ...PLAIN, seeds: 2 });
  const directory = await shard(1);
  const two = commit({ ...PLAIN, seeds: 2 });
  const other = await shard(2);
  const refused = { status: 254, stderr: expect.stringMatching(`commit ${one}, but .* has ${two}`) };
  expect(await call(`suite --resume ${directory}`)).toMatchObject(refused);
  expect(await call("merge store")).toMatchObject(refused);

  git(`checkout -q ${one}`);
  rmSync(join(home, other), { recursive: true });
  await shard(2);
  writeFileSync(join(home, "s.json"), "");
  await call(`suite --resume ${directory} --jobs 1`);
  git("checkout -q s.json");
  const merged = JSON.parse((await call("merge store --json")).stdout);
  expect(merged.commit).toMatchObject({ hash: git("rev-parse HEAD"), isDirty: true });
});
