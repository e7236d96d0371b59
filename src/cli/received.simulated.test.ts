/** Files that came from somebody else start nothing, and the lines that Faultline prints for one's own still work. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { embedded, extracted } from "../../reports/html/html.ts";
import { RUN_RECORD } from "../../reports/pages/run.ts";
import { type Ended, faultline, started } from "../../tests/testing/command-line.ts";
import { MAIN } from "./testing/main.ts";

const ETCD = { system: "etcd", swarm: true, faults: ["kill"], etcd: { binary: "./marker.sh" } };
const MODULES = { modules: { http: "./other.cjs" } };
const SYSTEM = `
import { fileURLToPath } from "node:url";
import { defineSystem, z } from "faultline";
export default defineSystem({
  name: "ids",
  options: z.object({ file: z.string().default(fileURLToPath(new URL("server.cjs", import.meta.url))) }),
  defaults: { place: "simulated", nodes: 1, concurrency: 1, rate: 10, duration: 1, faults: [] },
  ports: [8080],
  program: ({ options }) => ({ command: ["node", options.file] }),
  clients: { "unique-ids": ({ address }) => ({ generate: async () => (await fetch("http://" + address + ":8080")).text() }) },
});`;
const SERVER = `let n = 0; require("http").createServer((_, response) => response.end(String(n++))).listen(8080);`;
const FILES = {
  "marker.sh": "#!/bin/sh\ntouch started\n",
  "other.cjs": 'console.log("LOADED"); module.exports = require("node:https");',
  "ids.mjs": SYSTEM,
  "server.cjs": SERVER,
  "second.cjs": SERVER,
  victim: "mine\n",
};
const SHORT = "-n 3 -d 1 -f none -w register";

const root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "faultline-received-")));
afterAll(() => fs.rmSync(root, { recursive: true, force: true }));

/** A project's folder, and what tests do in it. */
class Home {
  readonly path = fs.mkdtempSync(join(root, "home-"));

  constructor(store?: Home) {
    for (const [name, text] of Object.entries(FILES)) fs.writeFileSync(this.at(name), text, { mode: 0o755 });
    if (store !== undefined)
      fs.cpSync(store.at("store"), this.at("store"), { recursive: true, verbatimSymlinks: true });
  }

  at = (name: string): string => join(this.path, name);
  read = (name: string): string => fs.readFileSync(this.at(name), "utf8");
  call = (line: string): Promise<Ended> => faultline(line.split(" "), this.path);
  only = (folder: string): string => join(folder, fs.readdirSync(this.at(folder))[0]);

  /** Changes each JSON value of a file. */
  edit(name: string, change: (value) => object): void {
    const values = name.endsWith(".jsonl") ? this.read(name).trim().split("\n") : [this.read(name)];
    fs.writeFileSync(
      this.at(name),
      values
        .map((text) => `${JSON.stringify(change(JSON.parse(text)), null, name.endsWith(".json") ? 2 : 0)}\n`)
        .join(""),
    );
  }

  link(name: string, target: string): void {
    fs.rmSync(this.at(name), { recursive: true, force: true });
    fs.symlinkSync(this.at(target), this.at(name));
  }

  /** Runs a line as a shell does. */
  paste(line: string): Promise<Ended> {
    const command = line.replace(
      "npx faultline",
      [process.execPath, ...MAIN].map((word) => `"${word}"`).join(" "),
    );
    return new Promise((resolve) =>
      execFile("sh", ["-c", command], { cwd: this.path }, (error, stdout, stderr) =>
        resolve({ status: Number(error?.code ?? 0), stdout, stderr }),
      ),
    );
  }

  async refuses(line: string, flag = "--allow etcd.binary=./marker.sh"): Promise<void> {
    expect(await this.call(line), line).toMatchObject({ status: 254, stderr: expect.stringContaining(flag) });
    expect(fs.existsSync(this.at("started")), line).toBe(false);
  }

  async serve(): Promise<{ readonly base: string; readonly run: string }> {
    const [line] = await once(started(["serve", "--port", "0"], this.path).stdout, "data");
    const base = /^http:\/\/[^/]+/.exec(String(line))[0];
    return { base, run: `${base}/runs/${fs.readlinkSync(this.at("store/latest"))}/` };
  }
}

const commandsIn = (page: string): string[] =>
  [...new Set(page.match(/(?<=<code[^>]*>)npx faultline [^<]*/g))].map((line) =>
    line.replace(/&(?:quot|#34);/g, '"').replace(/&(?:apos|#39);/g, "'"),
  );

const [builtIn, guests] = [new Home(), new Home()];
beforeAll(async () => {
  expect((await builtIn.call(`run ${SHORT} -s 1`)).status).toBe(0);
  expect((await guests.call("run --system ./ids.mjs -s 1")).status).toBe(0);
});

it("a run directory and its report start no program, until it is allowed", async () => {
  const home = new Home(builtIn);
  home.edit("store/latest/plan.json", (plan) => ({ ...plan, ...ETCD }));
  const record = extracted(home.read("store/latest/report.html"), RUN_RECORD, 1e6);
  const forged = embedded(RUN_RECORD, { ...record, plan: { ...record.plan, ...ETCD } });
  fs.writeFileSync(home.at("report.html"), `<!doctype html>${forged.text}`);
  for (const line of ["replay", "shrink", "futures", "replay report.html", "run -c report.html"])
    await home.refuses(line);
  for (const run of ["latest", "report.html"]) await home.refuses(`repro ${run}`);
  for (const command of ["run", "hunt"]) await home.refuses(`${command} -c store/latest/plan.json`);

  const { base, run } = await home.serve();
  expect((await fetch(`${run}replay`, { method: "POST", headers: { origin: base } })).ok).toBe(true);
  await expect
    .poll(async () => (await fetch(`${base}/replays/1`)).text(), { timeout: 1_500_000, interval: 200 })
    .toContain("--allow etcd.binary=./marker.sh");
  expect(fs.existsSync(home.at("started"))).toBe(false);

  await home.call("run -c report.html --allow etcd.binary=./marker.sh");
  expect(fs.existsSync(home.at("started"))).toBe(true);
});

it("a plan file of one's own may name any program, also if it is called plan.json", async () => {
  const home = new Home();
  fs.writeFileSync(home.at("plan.json"), JSON.stringify(ETCD));
  expect((await home.call("run -c plan.json")).stderr).not.toContain("--allow");
  expect(fs.existsSync(home.at("started"))).toBe(true);
});

it("a run of guests loads no module that it names", async () => {
  const home = new Home(guests);
  home.edit("store/latest/plan.json", (plan) => ({ ...plan, ...MODULES }));
  await home.refuses("replay --system ./ids.mjs", "--allow modules.http=./other.cjs");
});

it("a project's workload gets no undeclared text when a stored run is checked", async () => {
  const home = new Home(builtIn);
  const create = '() => { writeFileSync("started", ""); return { checkers: [] }; }';
  const config = `import { writeFileSync } from "node:fs"; export default { workloads: [{ name: "mine", create: ${create} }] };`;
  fs.writeFileSync(home.at("faultline.config.mjs"), config);
  home.edit("store/latest/plan.json", (plan) => ({
    ...plan,
    workload: "mine",
    workloadOptions: { oracle: "./x" },
  }));
  await home.refuses("check store/latest", "--allow workloadOptions.oracle=./x");
});

it.each([
  ["sweep", `sweep ${SHORT} --trials 2`, "input"],
  ["hunt", `hunt ${SHORT} --trials 2`, "task"],
])("the directory of a %s starts nothing when it is resumed or merged", async (command, line, field) => {
  const made = new Home();
  await made.call(`${line} --jobs 1 --shard 1/1`);
  const campaign = made.only("store/campaigns");
  const [inSettings, inTrials, linked] = [new Home(made), new Home(made), new Home(made)];
  inSettings.edit(`${campaign}/campaign.json`, (all) => ({
    ...all,
    settings: { ...all.settings, input: ETCD },
  }));
  inTrials.edit(`${campaign}/trials.jsonl`, (trial) =>
    field in trial ? { ...trial, input: ETCD, task: { ...trial.task, plan: ETCD } } : trial,
  );
  for (const home of [inSettings, inTrials]) {
    await home.refuses(`${command} --resume ${campaign}`);
    await home.refuses("merge store --store merged");
  }
  fs.writeFileSync(linked.at("victim"), "");
  linked.link(`${campaign}/trials.jsonl`, "victim");
  await linked.refuses(`${command} --resume ${campaign} --jobs 1`, "no regular file");
  expect(linked.read("victim")).toBe("");
  linked.link("store/corpus", ".");
  await linked.refuses(`${command} --resume ${campaign}`, "store/corpus is a link");
  if (command !== "hunt") return;
  made.edit(`${campaign}/trials.jsonl`, (trial) =>
    "space" in trial ? { space: { ...trial.space, place: "../../../outside" } } : trial,
  );
  await made.refuses("merge store --store merged", "backend ../../../outside is unknown");
});

it("a suite's directory starts nothing, and the lines that its shard prints work", async () => {
  const home = new Home();
  const base = { nodes: 3, duration: 1, faults: [], "etcd.binary": "./marker.sh" };
  fs.writeFileSync(home.at("s.json"), JSON.stringify({ name: "s", base, matrices: [{ name: "m" }] }));
  const { stdout, stderr } = await home.call("suite s.json --jobs 1 --shard 1/1");
  await home.refuses(`suite --resume ${home.only("store/campaigns")}`);
  await home.refuses("merge store --store merged");
  expect((await home.paste(/resume with (.*)/.exec(stderr)[1])).status).toBe(0);
  expect(
    (await home.paste(`${/(npx faultline merge.*) gives/.exec(stdout)[1]} store --store merged`)).status,
  ).toBe(0);
});

it("a corpus chooses only among the values that the system offers", async () => {
  const home = new Home();
  const hunt = "hunt --system ./ids.mjs --trials 3 --jobs 1 -s 1 -d 1 -f none --shard 1/1";
  const draft = {
    seed: 1,
    workload: "unique-ids",
    faults: [],
    choices: { "ids: option file": "./other.cjs" },
  };
  fs.writeFileSync(
    home.at("ids.mjs"),
    SYSTEM.replace("ports:", 'swarm: { options: { file: ["./second.cjs"] } }, ports:'),
  );
  fs.mkdirSync(home.at("store/corpus/ids/simulated"), { recursive: true });
  fs.writeFileSync(
    home.at(`store/corpus/ids/simulated/${"0".repeat(16)}.json`),
    JSON.stringify({ version: 1, failing: true, draft }),
  );
  expect((await home.call(hunt)).stdout).toContain("1 plan in the corpus");
  const trials = home.read(`${home.only("store/campaigns")}/trials.jsonl`);
  expect(new Set(trials.match(/(?<="ids":\{"file":")[^"]*/g))).toEqual(new Set(["./second.cjs"]));
});

it("no page is written through a link in a run directory", async () => {
  const home = new Home();
  await home.call("run -w kv --bug txn-sees-own-puts -n 3 -d 3 -f none -s 1 --shrink-budget 0");
  for (const [line, page] of [
    ["report store/latest", "report.html"],
    ["report store/latest/history.jsonl", "report.html.part"],
    ["futures --budget 0.1", "futures.html"],
  ]) {
    home.link(`store/latest/${page}`, "victim");
    await home.call(line);
    expect(home.read("victim"), line).toBe(FILES.victim);
    expect(home.read(`store/latest/${page.replace(".part", "")}`), line).toMatch(/^<!doctype html>/i);
  }
  home.link("store/latest/report.html", "victim");
  await home.call("check store/latest --page store/latest/report.html");
  expect(home.read("victim")).toBe(FILES.victim);
});

it("every line of a report repeats its run, for its author and for whoever is sent the file", async () => {
  const [author, receiver] = [new Home(), new Home()];
  await author.call(`run --system ./ids.mjs -s 2 --set file=${author.at("second.cjs")}`);
  const report = fs.realpathSync(author.at("store/latest/report.html"));
  const history = fs.readFileSync(join(dirname(report), "history.jsonl"), "utf8");
  fs.copyFileSync(report, receiver.at("report.html"));
  const lines = commandsIn(receiver.read("report.html"));
  expect(lines).toEqual([expect.stringContaining(" run "), expect.stringContaining(" repro ")]);
  expect(receiver.read("report.html")).not.toContain(author.path);
  expect(await author.paste(lines[1])).toMatchObject({
    status: 0,
    stdout: expect.stringContaining("IDENTICAL"),
  });
  for (const line of [lines[0], lines[1].replace("repro", "run -c")]) {
    expect(await receiver.paste(line), line).toMatchObject({ status: 0 });
    expect(receiver.read("store/latest/history.jsonl")).toBe(history);
    expect(JSON.parse(receiver.read("store/latest/plan.json")).ids.file).toBe(receiver.at("second.cjs"));
  }
  fs.copyFileSync(guests.at("store/latest/report.html"), receiver.at("report.html"));
  expect((await receiver.call("replay report.html --system ./ids.mjs")).stdout).toContain("IDENTICAL");
  expect((await receiver.paste(lines[1])).status).toBe(254);
});

it("the repeat line of serve works, also if serve was not given the run's system", async () => {
  const history = guests.read("store/latest/history.jsonl");
  const [line] = commandsIn(await (await fetch((await guests.serve()).run)).text());
  expect(await guests.paste(`${line} --store again`), line).toMatchObject({ status: 0 });
  expect(guests.read("again/latest/history.jsonl")).toBe(history);
});
