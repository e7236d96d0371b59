import { createHash } from "node:crypto";
import {
  existsSync,
  fstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { unzipSync } from "fflate";
import type { Hono } from "hono";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { GENERATOR } from "../../reports/html/document.ts";
import { linksIn } from "../../reports/pages/pack.ts";
import { pictureIn } from "../../reports/summary/stored-picture.ts";
import { parsePlan } from "../../systems/plan.ts";
import { tiny } from "../campaign/hunt/testing/tiny.ts";
import { hunt, suite } from "../campaigns.ts";
import { FindingRecords } from "../findings/records.ts";
import { runPlan } from "../run/run-plan.ts";
import { CampaignFiles } from "../store/campaign-files.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { serveApp } from "./app.ts";
import { Replays } from "./replays.ts";

let folder: string;
let store: string;
let app: Hono;
let replays: Replays;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "faultline-serve-"));
  store = join(folder, "store");
  mkdirSync(store);
  writeFileSync(join(folder, "secret"), "do not tell");
  replays = new Replays([process.execPath, "-e", 'console.log("IDENTICAL", process.argv.at(-1))']);
  app = serveApp({
    store,
    names: ["lab.example"],
    replays,
    repeat: () => "npx faultline run",
  });
});
afterEach(() => {
  replays.stopAll();
  rmSync(folder, { recursive: true });
});

const ask = (path: string, more: RequestInit = {}) =>
  app.request(path, { ...more, headers: { host: "localhost:8080", ...more.headers } });
const textOf = async (path: string): Promise<string> => (await ask(path)).text();

function concluded(folder: string, file: string, outcome: object): void {
  const directory = CampaignFiles.make(join(store, folder));
  directory.write(file, JSON.stringify(outcome));
  directory.write("index.html", "the page");
}

/** A run that began so many seconds after noon; the path of its page. */
function stored(second: number, result?: object, plan: object = {}): { path: string; page: string } {
  const now = new Date(Date.UTC(2030, 0, 31, 12, 0, second));
  const { path } = RunDirectory.create(store, parsePlan({ seed: second, ...plan }), now);
  writeFileSync(join(path, "history.jsonl"), '{"index":0}\n');
  if (result !== undefined) writeFileSync(join(path, "result.json"), JSON.stringify(result, null, 2));
  return { path, page: `/runs/${path.slice(store.length + 1)}/` };
}
const valid = { validity: "valid", vacuous: false, summary: "all was well" };

describe("the list of runs", () => {
  it("says what to do where there is none", async () => {
    expect(await textOf("/")).toContain("npx faultline run");
    expect(await textOf("/suites/")).toContain("npx faultline suite smoke");
  });

  it("has the newest first, of all workloads, and each with its state", async () => {
    stored(1, valid);
    stored(3, { ...valid, vacuous: true }, { workload: "set" });
    stored(2, { validity: "invalid", vacuous: false, summary: "a stale read" });
    stored(4);
    const badges = [...(await textOf("/")).matchAll(/role="img" aria-label="(\w+)"/g)].map(
      ([, state]) => state,
    );
    expect(badges).toEqual(["unfinished", "vacuous", "invalid", "valid"]);
  });

  it("has the headline of a report, and a shrunk run under its original", async () => {
    const invalid = { validity: "invalid", vacuous: false, summary: "not linearizable" };
    const original = stored(1, invalid);
    stored(2, valid);
    const shrunk = stored(3, invalid);
    writeFileSync(join(shrunk.path, "report.html"), "<h1><b>Stale read</b>: of &quot;&lt;x&gt;&quot;</h1>");
    const related = { original: original.path.slice(store.length + 1) };
    writeFileSync(join(shrunk.path, "related.json"), JSON.stringify(related, null, 2));
    const seeds = (page: string) =>
      [...page.matchAll(/<td data-title="Seed"[^>]*>(\d+)</g)].map(([, seed]) => Number(seed));
    expect(seeds(await textOf("/"))).toEqual([2, 1, 3]);
    expect(seeds(await textOf("/?text=stale"))).toEqual([3]);
    expect(await textOf(shrunk.page)).toContain("<h1>Stale read: of &quot;&lt;x&gt;&quot;</h1>");
  });

  it("leads to the page of a tuning, in a sandbox", async () => {
    const tuning = { study: { name: "timeouts", question: "<Which>?" }, answer: "undecided", rated: [] };
    concluded("tunings/timeouts", "tuning.json", tuning);
    mkdirSync(join(store, "tunings/timeouts/0"));
    const list = await textOf("/tunings/");
    expect(list).toMatch(/&lt;Which.*undecided.*interrupted/s);
    const response = await ask(/href="(\/runs\/tunings\/[^"]+)"/.exec(list)?.[1] ?? "");
    expect(await response.text()).toBe("the page");
    expect(response.headers.get("Content-Security-Policy")).toContain("sandbox");
    expect((await ask("/tunings/timeouts/0/")).status).toBe(404);
  });

  it("leads to the page of a hunt, in a sandbox", async () => {
    const plan = { system: tiny.name, workload: "counter", faults: [], seed: 1, tiny: { miscounts: true } };
    await hunt(plan, { store, config: { systems: [tiny] }, trials: 3, shrinkBudget: 0 });
    const [, link = ""] = /href="(\/runs\/hunts[^"]*)".*1 new finding/s.exec(await textOf("/hunts/")) ?? [];
    const response = await ask(link);
    expect(await response.text()).toContain("1 new finding");
    expect(response.headers.get("Content-Security-Policy")).toContain("sandbox");
    expect((await ask("/runs/hunts/tiny/..%2F..%2F../index.html")).status).toBe(404);
  });

  it.each([
    ["workload=set", [3]],
    ["verdict=invalid", [2]],
    ["place=processes", [4]],
    ["system=etcd", [4]],
    ["text=twice", [2]],
    ["text=Valid", [4, 3, 1]],
    ["text=stale-read+invalid", [2]],
    ["text=corrupt", [3]],
    ["text=electionTicks%3D15", [3]],
    ["text=electionTicks%3D1", []],
    ["sort=result&order=descending", [4, 3, 1, 2]],
    ["text=STALE", [2]],
    ["text=seed3", [3]],
    ["verdict=valid&workload=register", [4, 1]],
    ["text=nowhere", []],
  ])("is filtered by %s", async (query, seeds) => {
    stored(1, valid);
    stored(2, { validity: "invalid", vacuous: false, summary: "a stale read" }, { bug: "vote-twice" });
    stored(3, valid, { workload: "set", faults: ["corrupt"], raftkv: { electionTicks: 15 } });
    stored(4, valid, { place: "processes", system: "etcd" });
    const page = await textOf(`/?${query}`);
    const found = [...page.matchAll(/<td data-title="Seed"[^>]*>(\d+)</g)].map(([, seed]) => Number(seed));
    expect(found).toEqual(seeds);
  });

  it.each([
    ["verdict=valid", (i) => 200 - i],
    ["sort=seed", (i) => i],
  ])("is turned page by page, and no run is lost or shown twice: %s", async (query, seedAt) => {
    for (let second = 0; second < 201; second++) stored(second, valid);
    const seen: number[] = [];
    let path: string | undefined = `/?${query}`;
    while (path !== undefined) {
      const page = await textOf(path);
      seen.push(...[...page.matchAll(/<td data-title="Seed"[^>]*>(\d+)</g)].map(([, seed]) => Number(seed)));
      path = /rel="next" href="([^"]+)"/.exec(page)?.[1]?.replaceAll("&amp;", "&");
    }
    expect(seen).toEqual(Array.from({ length: 201 }, (_, i) => seedAt(i)));
  });
});

it("answers others while it searches", async () => {
  for (let second = 0; second < 40; second++) stored(second, valid);
  let found = false;
  const search = textOf("/?text=nothing").then(() => {
    found = true;
  });
  await setImmediate();
  expect(found).toBe(false);
  await search;
});

describe("what a run left", () => {
  it("is closed when somebody leaves off in the middle of its zip", async () => {
    const { path, page } = stored(1, valid);
    const long = join(path, "history.jsonl");
    // These bytes cannot be compressed.
    writeFileSync(long, createHash("shake128", { outputLength: 1 << 23 }).digest());
    const { dev, ino } = statSync(long);
    const open = () =>
      readdirSync("/dev/fd").filter((fd) => {
        try {
          const file = fstatSync(Number(fd));
          return file.dev === dev && file.ino === ino;
        } catch {
          return false;
        }
      }).length;
    const reader = (await ask(`${page}${page.split("/")[3]}.zip`)).body?.getReader();
    while (open() === 0) await reader?.read();
    await reader?.cancel();
    await expect.poll(open).toBe(0);
  });

  it("is handed over whole, as a zip", async () => {
    const { path, page } = stored(1, valid);
    mkdirSync(join(path, "members"));
    writeFileSync(join(path, "members/n1.log"), "started\n");
    const name = page.split("/")[3] as string;
    const response = await ask(`${page}${name}.zip`);
    expect(response.headers.get("content-type")).toBe("application/zip");
    const files = unzipSync(new Uint8Array(await response.arrayBuffer()));
    expect(Object.keys(files).sort()).toEqual(
      ["build.json", "history.jsonl", "members/n1.log", "plan.json", "result.json"].map(
        (file) => `${name}/${file}`,
      ),
    );
    expect(Buffer.from(files[`${name}/plan.json`] as Uint8Array)).toEqual(
      readFileSync(join(path, "plan.json")),
    );
  });

  it("is read piece by piece, and searched", async () => {
    const { path, page } = stored(1, valid);
    const lines = Array.from({ length: 30_000 }, (_, i) => `line ${i} of the log`);
    writeFileSync(join(path, "history.jsonl"), lines.join("\n"));
    const seen: string[] = [];
    let query: string | undefined = "";
    while (query !== undefined) {
      const text = await textOf(`${page}text/history.jsonl${query}`);
      const piece = /<pre class="text">([^<]*)</.exec(text)?.[1] ?? "";
      seen.push(...piece.split("\n").filter(Boolean));
      query = /rel="next" href="([^"]+)"/.exec(text)?.[1];
    }
    expect(seen).toEqual(lines);
    const found = await textOf(`${page}text/history.jsonl?find=${encodeURIComponent("line 29999 ")}`);
    expect(found).toContain('<pre class="text"><mark>line 29999 </mark>of the log</pre>');
    expect(await textOf(`${page}text/history.jsonl?find=nothing`)).toContain("No further match");
  });
});

const comparing = (...runs: { path: string }[]): string => {
  const [a, b] = runs.map(({ path }) => path.slice(store.length + 1));
  return `/compare?${new URLSearchParams({ a, b })}`;
};

it("compares a run with any other, at an address that links to both", async () => {
  const made = async (miscounts: boolean) => {
    const plan = { system: tiny.name, workload: "counter", faults: [], duration: 2, tiny: { miscounts } };
    const { path } = (await runPlan(plan, { store, config: { systems: [tiny] } })).directory;
    return { path, page: `/runs/${path.slice(store.length + 1)}/` };
  };
  const [right, wrong] = [await made(false), await made(true)];
  for (let second = 0; second < 40; second++) stored(second, valid, { workload: "counter" });
  const [, choice] = /href="([^"]+)">Compare with/.exec(await textOf(wrong.page));
  expect(linksIn(await textOf(choice.replaceAll("&amp;", "&")))).toContain(comparing(right, wrong));
  const page = await textOf(comparing(right, wrong));
  expect(page).toContain("<h1>B is worse");
  expect(linksIn(page)).toEqual(expect.arrayContaining([right.page, wrong.page, comparing(wrong, right)]));
  expect(await textOf(comparing(wrong, right))).toContain("<h1>B is better");
  expect((await ask(comparing(right, { path: `${store}/../secret` }))).status).toBe(404);
});

describe("hostile runs", () => {
  const attack = '"><script>alert(1)</script>';

  it("have nothing of theirs taken for markup", async () => {
    const { path, page } = stored(1, { ...valid, summary: attack, verdicts: attack }, { bug: attack });
    writeFileSync(join(path, `${attack.replace("/", "")}.log`), attack);
    for (const shown of ["/", page, `${page}text/result.json`, `/?text=${encodeURIComponent(attack)}`])
      expect(await textOf(shown)).not.toContain("<script>alert");
  });

  it("have their report in a sandbox, and all else as a download", async () => {
    const { path, page } = stored(1, valid);
    writeFileSync(join(path, "report.html"), `${GENERATOR.text}<script>fetch("/")</script>`);
    writeFileSync(join(path, "other.html"), "<script>fetch('/')</script>");
    const policy = async (file: string) =>
      (await ask(`${page}${file}`)).headers.get("content-security-policy");
    expect(await policy("report.html")).toMatch(
      /^sandbox allow-scripts allow-downloads; default-src 'none';/,
    );
    const other = await ask(`${page}files/other.html`);
    expect(other.headers.get("content-disposition")).toBe("attachment");
    expect(other.headers.get("content-type")).toBe("application/octet-stream");
    expect(await policy("files/other.html")).toMatch(/^sandbox; default-src 'none'/);
  });

  it("do not lead out of their directory, neither by links nor by names", async () => {
    const { path, page } = stored(1, valid);
    symlinkSync(join(folder, "secret"), join(path, "link"));
    symlinkSync(folder, join(path, "members"));
    symlinkSync(folder, join(store, "elsewhere"));
    const tries = [
      ...[
        "link",
        "members/secret",
        "../../../secret",
        "..%2f..%2f..%2fsecret",
        "%2e%2e/%2e%2e/%2e%2e/secret",
      ],
      join(folder, "secret"),
      "secret%00",
    ].flatMap((name) => [`${page}files/${name}`, `${page}text/${name}`]);
    for (const path of [...tries, "/runs/elsewhere/store/", "/runs/..%2f/store/", "/suites/..%2f..%2f/x/"]) {
      const response = await ask(path);
      expect({ path, status: response.status }).toEqual({ path, status: 404 });
      expect(await response.text()).not.toContain("do not tell");
    }
    const archive = await ask(`${page}${page.split("/")[3]}.zip`);
    const files = Object.keys(unzipSync(new Uint8Array(await archive.arrayBuffer())));
    expect(files.filter((file) => /link|members/.test(file))).toEqual([]);
  });

  it.each(["history.jsonl", "trace.jsonl", "members", "members/n1.log"])(
    "with a link for %s are neither replayed nor compared",
    async (file) => {
      const [sound, linked] = [stored(1, valid), stored(2, valid)];
      mkdirSync(join(linked.path, "members"));
      rmSync(join(linked.path, file), { recursive: true, force: true });
      symlinkSync(join(folder, "secret"), join(linked.path, file));
      expect((await ask(comparing(sound, linked))).status).toBe(403);
      expect((await ask(comparing(linked, sound))).status).toBe(403);
      const replay = await ask(`${linked.page}replay`, {
        method: "POST",
        headers: { origin: "http://localhost" },
      });
      expect(replay.status).toBe(403);
      expect(replays.of(linked.path)).toEqual([]);
    },
  );

  it("have no suites behind a link", async () => {
    mkdirSync(join(folder, "outside/hidden-suite/2030-01-31-020000"), { recursive: true });
    symlinkSync(join(folder, "outside"), join(store, "suites"));
    expect(await textOf("/suites/")).not.toContain("hidden-suite");
  });

  it("with a link for a plan are none", async () => {
    const { path, page } = stored(1, valid);
    rmSync(join(path, "plan.json"));
    symlinkSync(join(folder, "secret"), join(path, "plan.json"));
    expect((await ask(page)).status).toBe(404);
  });
});

describe("requests", () => {
  it.each([
    ["localhost:8080", 200],
    ["127.0.0.1:8080", 200],
    ["[::1]:8080", 200],
    ["lab.example", 200],
    ["evil.example:8080", 421],
    ["127.0.0.1.evil.example", 421],
    ["", 421],
  ])("for the host %j get %i", async (host, status) => {
    expect((await ask("/", { headers: { host } })).status).toBe(status);
  });

  it("start a replay only if they come from our own pages", async () => {
    const { path, page } = stored(1, valid);
    const post = (headers: Record<string, string>) =>
      ask(`http://localhost:8080${page}replay`, { method: "POST", headers });
    for (const headers of [
      {},
      { origin: "http://evil.example" },
      { origin: "null" },
      { origin: "http://localhost:8081", "sec-fetch-site": "same-site" },
      { origin: "http://evil.example", "content-type": "application/json" },
      { "content-type": "application/octet-stream" },
      { "sec-fetch-site": "cross-site" },
    ])
      expect((await post(headers as Record<string, string>)).status).toBe(403);
    expect(replays.of(path)).toEqual([]);
    const started = await post({ origin: "http://localhost:8080" });
    expect(started.status).toBe(303);
    await expect.poll(() => replays.of(path)[0]?.state).toBe("identical");
    expect(await textOf(started.headers.get("location") as string)).toContain(`IDENTICAL ${path}`);
  });

  it.each([
    ["identical", 'console.log("IDENTICAL  event for event")'],
    ["different", 'console.log("DIFFERENT  from event 1 on: " + "x".repeat(50_000))'],
    ["failed", 'console.error("workload IDENTICAL is unknown")'],
  ])("see a replay as %s by what it answers first", async (state, program) => {
    const one = new Replays([process.execPath, "-e", program]);
    one.start("run");
    await expect.poll(() => one.of("run")[0]?.state).not.toBe("running");
    expect(one.of("run")[0]?.state).toBe(state);
  });

  it("cannot replay what was not simulated", async () => {
    const { page } = stored(1, valid, { place: "processes" });
    const headers = { origin: "http://localhost:8080" };
    expect((await ask(`http://localhost:8080${page}replay`, { method: "POST", headers })).status).toBe(404);
  });
});

it("opens with the latest night, shows the verdicts of other suites, and names runs by their tests", async () => {
  const night = (name, miscounts) => {
    const base = { system: tiny.name, workload: "counter", faults: [], duration: 2, tiny: { miscounts } };
    const matrices = [{ name: `${name} counting`, base, seeds: 1 }];
    return suite({ name, matrices }, { store, config: { systems: [tiny] }, shrinkBudget: 0 });
  };
  const red = await night("wrong", true);
  await night("right", false);
  const front = await textOf("/");
  expect(front).toMatch(/suite=wrong"><span class="mark invalid".*<header class="valid".*right counting/s);
  expect(await textOf("/?suite=wrong")).toMatch(
    new RegExp(`<header class="invalid".*${red.tracked[0].id}`, "s"),
  );
  const found = await textOf("/runs/?text=wrong+counting");
  expect(found).toMatch(/>wrong counting<.*>suite wrong</);
  expect(found).not.toContain("right counting");
  expect(await textOf(`/runs/?text=${red.tracked[0].id}`)).toContain(">wrong counting<");

  // Once its reports are gone, the next night draws the page again, with its picture and without dead links.
  const picture = () => pictureIn(readFileSync(red.page, "utf8"), red.tracked[0].id).text;
  const before = picture();
  for (const path of [join(store, "counter"), join(red.directory, "runs")]) rmSync(path, { recursive: true });
  await night("wrong", false);
  const links = linksIn(readFileSync(red.page, "utf8"));
  expect(links.filter((link) => !existsSync(join(red.directory, link)))).toEqual([]);
  expect(picture()).toBe(before);
});

it("lists the open findings of an exploration and of an interrupted night, with their pages", async () => {
  const interruption = new AbortController();
  const onEvent = ({ kind }) => kind === "shrinking" && interruption.abort();
  const base = { system: tiny.name, workload: "counter", faults: [], duration: 2, tiny: { miscounts: true } };
  const options = {
    store,
    config: { systems: [tiny] },
    shrinkBudget: 600,
    signal: interruption.signal,
    onEvent,
  };
  const { outcome } = await suite(
    { name: "night", matrices: [{ name: "m", base, seeds: 1 }] },
    options,
  ).catch((error) => error);
  const records = new FindingRecords(store);
  const record = records.read(outcome.tracked[0].id);
  records.write({ ...record, id: "F-000001", by: "explore", headline: "<i>explored" });
  records.write({ ...record, id: "F-000002", gone: record.last });
  writeFileSync(records.fileOf("F-000003"), "{");
  concluded("explorations/tiny", "summary.json", {
    system: tiny.name,
    validity: "invalid",
    findings: [],
    earlier: [{ ...outcome.tracked[0], id: "F-000001" }],
    coverage: { operations: 1, calls: 0, cases: 1, events: {}, remaining: 0, leftOut: [] },
    broken: 0,
    seconds: 1,
    cpuSeconds: 1,
  });

  const front = await textOf("/");
  for (const text of ["2 open findings", record.id, "&lt;i&gt;explored", "F-000003.json: is not JSON"])
    expect(front).toContain(text);
  expect(front).not.toContain("F-000002");
  const follow = (text) => textOf(new RegExp(`href="([^"]+)">${text}<`).exec(front)[1]);
  expect(await follow("explore")).toContain('id="F-000001"');
  for (const page of [await follow("latest night"), readFileSync(outcome.page, "utf8")]) {
    expect(page).toMatch(/<h1>.*interrupted/);
    expect(page).toContain(record.id);
  }
});
