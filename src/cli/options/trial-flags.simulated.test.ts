/** The effect of each common flag in each command that has it. */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, vi } from "vitest";
import { folder } from "../../project/testing/folder.ts";

vi.hoisted(() => vi.stubEnv("BROWSER", "./browser"));

const { home, cli } = folder();
const write = (file: string, text: string, mode?: number) => writeFileSync(join(home, file), text, { mode });
const read = (file: string): string => readFileSync(join(home, file), "utf8");

// The system logs each of its runs. Its own backend cannot run it, so nothing runs unless --place has its effect.
write(
  "faultline.config.ts",
  `import { appendFileSync } from "node:fs";
import { defineSystem, defineWorkload, request, serve, z } from "faultline";
const mark = z.enum(["default", "flag", "matrix", "study", "a", "b"]).default("default");
const tally = defineSystem({
  name: "tally",
  options: z.object({ mark, size: z.number().default(1) }),
  defaults: { place: "docker", nodes: 1, duration: 1, rate: 10, faults: [] },
  swarm: { faults: [] },
  bugs: [
    { name: "twice", summary: "adds twice", workload: "counter" },
    { name: "harmless", summary: "changes nothing", workload: "counter" },
  ],
  node(runtime, { plan, options }) {
    appendFileSync("runs.jsonl", JSON.stringify([plan.seed, options.mark]) + "\\n");
    let sum = 0;
    serve(runtime, { add: (amount) => void (sum += plan.bug === "twice" ? 2 * amount : amount), read: () => sum });
  },
  clients: { counter: (node) => ({ add: (n) => request(node, "add", n), read: () => request(node, "read") }) },
});
const sales = defineWorkload({
  name: "sales",
  operations: ({ read, write }) => ({
    sell: write({ run: ({ http }) => http.post("/") }),
    sold: read({ run: ({ http }) => http.get("/") }),
  }),
});
const service = (env) => ({ command: ["node", "./shop.mjs"], env });
const shop = defineSystem({
  name: "shop",
  entry: "api",
  options: z.object({ mark }),
  defaults: { place: "docker" },
  services: {
    book: { ports: [8080], program: () => service({}) },
    api: {
      ports: [8080],
      program({ services, options, plan }) {
        appendFileSync("runs.jsonl", JSON.stringify([plan.seed, options.mark]) + "\\n");
        return service({ BOOK: services.book.url });
      },
    },
  },
  workloads: [sales],
});
export default { systems: [tally, shop] };
`,
);
write(
  "shop.mjs",
  `import { createServer } from "node:http";
const { BOOK } = process.env;
let sold = 0;
createServer(({ method }, response) => {
  if (!BOOK) return response.end(String(method === "POST" ? ++sold : sold));
  fetch(BOOK, { method }).then((reply) => reply.text()).then((text) => response.end(text), () => response.writeHead(503).end());
}).listen(8080);`,
);
write("suite.yaml", "{ name: mine, matrices: [{ name: one, base: { tally.mark: matrix }, seeds: 9 }] }");
write(
  "varied.yaml",
  "{ name: varied, matrices: [{ name: one, vary: { tally.mark: [a, b], tally.size: [1, 2] } }] }",
);
write(
  "study.yaml",
  "{ name: mine, question: Which, base: { tally.mark: study }, vary: { tally.size: [1, 2] }, metrics: [throughput] }",
);
write("browser", '#!/bin/sh\ncp "$1" opened.html\n', 0o755);

const COMMON = "--place simulated --set mark=flag";

/** Runs a command, and gives the seeds and marks of its runs, and the page that it opened. */
async function observe(line: string) {
  for (const file of ["runs.jsonl", "opened.html", "page.html"]) rmSync(join(home, file), { force: true });
  const ended = await cli(line);
  const text = (file: string): string => (existsSync(join(home, file)) ? read(file) : "");
  const runs = text("runs.jsonl")
    .split("\n")
    .filter(Boolean)
    .map((each) => JSON.parse(each) as [number, string]);
  const seeds = [...new Set(runs.map(([seed]) => seed))];
  const marks = [...new Set(runs.map(([, mark]) => mark))];
  return { ...ended, runs, seeds, marks, opened: text("opened.html"), page: text("page.html") };
}

function expectPage({ opened, page, stderr }: Awaited<ReturnType<typeof observe>>): void {
  expect(page, stderr).toMatch(/^<!doctype html>/i);
  expect(opened === page).toBe(true);
}

describe("--seed, --trials, --set, --place, --page and --open", () => {
  it.each([
    ["run", [7]],
    ["sweep --jobs 1 --trials 3", [7, 8, 9]],
    ["hunt harmless --aimed --jobs 1 --trials 3", [7, 8, 9]],
    // The measuring run has the same seed every night, so that its trend shows only changes of the code.
    ["suite suite.yaml --jobs 1 --trials 3", [7, 8, 9, 0]],
    ["tune study.yaml --jobs 1 --trials 3", [7, 8, 9]],
    ["zoo twice --jobs 1 --control 0 --shrink-budget 0 --trials 2", [7, 100_007]],
  ])("%s", async (line, seeds) => {
    const seen = await observe(`${line} --seed 7 ${COMMON} --page page.html --open`);
    // The setting that the study varies has no effect, so the study is vacuous.
    expect(seen).toMatchObject({ status: line.startsWith("tune") ? 2 : 0, seeds, marks: ["flag"] });
    expectPage(seen);
  });

  it("hunt, which draws the seeds of its trials", async () => {
    const hunt = (seed: number, more = "") =>
      observe(`hunt --jobs 1 --no-corpus --trials 3 --seed ${seed} ${COMMON}${more}`);
    const seen = await hunt(7, " --page page.html --open");
    expect(seen).toMatchObject({ status: 0, seeds: { length: 3 }, marks: ["flag"] });
    expectPage(seen);
    expect((await hunt(7)).seeds).toEqual(seen.seeds);
    expect((await hunt(8)).seeds).not.toEqual(seen.seeds);
  });

  it("explore, whose trials are cases", async () => {
    const seen = await observe(
      `explore --system shop --jobs 1 --trials 2 --seed 7 ${COMMON} --page page.html --open --json`,
    );
    const { scope, reason } = JSON.parse(seen.stdout);
    const cases = scope.checked.filter(({ kind }) => kind === "case");
    expect(cases.reduce((sum, { count }) => sum + count, 0)).toBe(2);
    expect([seen.status, reason]).toEqual([2, expect.stringContaining("--trials")]);
    expect(seen.runs).toContainEqual([7, "flag"]);
    expectPage(seen);
  });

  it("repro, which goes on while the bug does not show", async () => {
    const sound = "--set bug='' --set duration=1";
    const seen = await observe(
      `repro split-brain --only broken --seed 7 --trials 3 ${sound} --page page.html --open --json`,
    );
    expect(seen.status).toBe(2);
    expect(JSON.parse(seen.stdout).forms).toMatchObject([{ plan: { seed: 9, duration: 1, bug: "" } }]);
    expectPage(seen);
  });
});

describe("--budget", () => {
  const MANY = 10_000;

  it.each(["sweep", "hunt", "hunt harmless --aimed", "suite suite.yaml", "tune study.yaml"])(
    "ends %s",
    async (line) => {
      const { seeds, stderr } = await observe(`${line} --jobs 1 --trials ${MANY} --budget 0.1s ${COMMON}`);
      expect(stderr).not.toMatch(/^faultline: /m);
      expect(seeds.length).toBeLessThan(MANY);
    },
  );

  it("ends explore", async () => {
    const { stdout } = await observe(`explore --system shop --jobs 1 --budget 1ms ${COMMON} --json`);
    expect(JSON.parse(stdout).reason).toContain("--budget");
  });

  it("ends a start of the zoo", async () => {
    const { stdout } = await observe(
      `zoo harmless --jobs 1 --control 0 --trials 1 --budget 0.1s ${COMMON} --json`,
    );
    expect(JSON.parse(stdout)).toMatchObject({ limit: 0.1, score: { mostly: 0 } });
  });
});

describe("--set", () => {
  it("leaves one value of what a matrix varies", async () => {
    const { stdout, marks } = await observe(`suite varied.yaml --jobs 1 ${COMMON} --json`);
    expect([JSON.parse(stdout).cells.length, marks]).toEqual([2, ["flag"]]);
  });

  it.each([
    ["tune study.yaml --set size=3", 254, /--set tally\.size: study mine compares/],
    ["suite varied.yaml --set tally=1", 254, /tally: 1 is not a map/],
    ["suite suite.yaml --trials 1 --set raftkv.preVote=false", 0, /raftkv\.preVote has no effect/],
  ])("is not ignored in %s", async (line, status, message) => {
    expect(await cli(`${line} --place simulated --jobs 1`)).toMatchObject({
      status,
      stderr: expect.stringMatching(message),
    });
  });
});

describe("a page", () => {
  it("of a stored run is opened where it is", async () => {
    const { opened } = await observe(`run --bug twice --seed 1 --shrink-budget 0 ${COMMON} --open`);
    expect(opened === read("store/latest/report.html")).toBe(true);
  });

  it.each([
    "report",
    "check store/latest",
    "compare store/latest store/latest",
    "futures --budget 0.1s",
    "shrink --budget 0",
  ])("of %s is written and opened", async (line) => {
    expectPage(await observe(`${line} --page page.html --open`));
  });

  it("that no store keeps is opened too", async () => {
    const { opened, stdout } = await observe("compare store/latest store/latest --open");
    const [, file = ""] = /^ {2}Report +(.*)/m.exec(stdout) ?? [];
    expect(opened === readFileSync(file, "utf8")).toBe(true);
    rmSync(join(file, ".."), { recursive: true });
  });

  it("that cannot be opened costs no verdict", async () => {
    rmSync(join(home, "browser"));
    expect(await cli("report --open")).toMatchObject({
      status: 0,
      stderr: expect.stringContaining("set BROWSER"),
    });
  });
});
