/** Systems of services in the simulator, as a newcomer runs them. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { folder, init } from "./testing/folder.ts";

const lines = (text) =>
  text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));

describe("two services", () => {
  const { home, cli, latest } = folder("src/project/testdata/shop");
  const run = (flags) => cli(`run --system ./system.ts --seed 1 --shrink-budget 0 ${flags}`.trim());
  const started = (fault) =>
    lines(latest("history.jsonl")).filter(({ f, type }) => f === `start-${fault}` && type === "ok");

  it("start in order, find each other by name, and take clients at the outer one", async () => {
    expect(await run("--faults none --set byName=true --set api.replicas=3")).toMatchObject({ status: 0 });
    const nodes = new Set(lines(latest("history.jsonl")).flatMap(({ node }) => node ?? []));
    expect([...nodes].sort()).toEqual(["api-1", "api-2", "api-3"]);
    const plan = JSON.parse(latest("plan.json"));
    expect(plan).toMatchObject({ nodes: 4, services: { api: { replicas: 3 }, store: { replicas: 1 } } });
    expect(Object.keys(plan)).not.toContain("raftkv");
  });

  it("are hit by name, and cut from each other", async () => {
    expect(await run("--faults pause,partition --target api")).toMatchObject({ status: 0 });
    expect(started("pause").flatMap(({ value }) => value.nodes)).toContain("api-1");
    expect(started("pause").flatMap(({ value }) => value.nodes)).not.toContain("store-1");
    const cuts = started("partition").flatMap(({ value }) => value.cut);
    expect(cuts.length).toBeGreaterThan(0);
    expect(cuts.filter((pair) => !pair.includes("store-1"))).toEqual([]);
  });

  it("is restarted if it cannot start without its dependency, but not after a crash", async () => {
    expect(await run("--faults kill --target all")).toMatchObject({ status: 0 });
    expect(JSON.parse(latest("result.json")).nodeEnds[0]).toMatchObject({ kind: "exit" });
    expect(await run("--faults kill --target store --set mistake=crash")).toMatchObject({
      status: 1,
      stdout: expect.stringMatching(/Crash: api-\d ended with/),
    });
  });

  it("has its race found, and shrunk to one replica", async () => {
    const found = await run(
      "--faults none --rate 200 -d 0.2 --set mistake=read-then-write --shrink-budget 300",
    );
    expect(found).toMatchObject({ status: 1, stdout: expect.stringContaining("counter") });
    expect(JSON.parse(latest("plan.json")).services.api.replicas).toBe(1);
    expect(
      await cli("replay store/latest --system ./system.ts --allow shop.mistake=read-then-write"),
    ).toMatchObject({
      stdout: expect.stringContaining("IDENTICAL"),
    });
  });

  it.each(["run", "hunt --jobs 1 --budget 1h"])(
    "%s ends with the cause if a port stays shut",
    async (command) => {
      expect(await cli(`${command} -s 1 --system ./system.ts --set mistake=wrong-port`)).toMatchObject({
        status: 254,
        stderr: expect.stringMatching(/node api-1 .* has not opened its port 8080/),
      });
    },
  );

  it("are tuned by the setting of one service", async () => {
    const base = { faults: [], duration: 1, rate: 20 };
    const vary = { "services.api.replicas": [1, 2] };
    writeFileSync(
      join(home, "study.json"),
      JSON.stringify({ name: "t", question: "?", base, vary, metrics: ["latency"] }),
    );
    const { status, stdout, stderr } = await cli(
      "tune study.json --system ./system.ts --trials 2 --jobs 1 --json",
    );
    expect(status, stderr).toBe(0);
    const readings = [0, 1].map((seed) => ({ seed, figures: { latency: { value: expect.any(Number) } } }));
    expect(JSON.parse(stdout).rated).toMatchObject(
      [1, 2].map((replicas) => ({ plan: { services: { api: { replicas } } }, readings })),
    );
  });

  it("run from YAML, beside a built-in one", async () => {
    expect(await cli("run --system ./system.yaml --seed 1 --faults pause --concurrency 2")).toMatchObject({
      status: 0,
    });
    expect(JSON.parse(latest("plan.json")).services.cache).toMatchObject({ persistence: "none" });
  });
});

describe("init service", () => {
  const { home, cli, link, latest } = folder();
  beforeAll(async () => {
    await init(home, "service");
    link("pg", "ioredis", "vitest");
  });

  it.each(["kill --target worker", "lost-reply --target db"])(
    "shrinks its mistake under %s to one fault",
    async (fault) => {
      const load = "--set api.replicas=1 --duration 2 --rate 10 --fault-interval 0.5";
      const flags = `--set bug=true ${load} --shrink-budget 300 --jobs 1`;
      expect(await cli(`sweep --no-swarm --trials 10 --faults ${fault} ${flags}`)).toMatchObject({
        status: 1,
      });
      const { script } = JSON.parse(latest("plan.json"));
      expect(script.filter(({ f }) => f.startsWith("start-"))).toHaveLength(1);
      expect(script.filter(({ f }) => f === "deposit").length).toBeLessThanOrEqual(3);
      expect(script.at(-1).f).toBe("conclude");
    },
  );

  it("works from vitest", () => {
    writeFileSync(
      join(home, "bank.test.ts"),
      `import { assertValid } from "faultline";
      import { expect, test } from "vitest";
      import system from "./system.ts";
      const plan = { system, faults: ["lost-reply"], target: "db", duration: 5, rate: 10, faultInterval: 1 };
      test("is valid", () => assertValid(plan), 1_500_000);
      test("has a bug", () => expect(assertValid({ ...plan, options: { bug: true } }, { seeds: 5, shrinkBudget: 0 }))
        .rejects.toThrow("booked twice"), 1_500_000);`,
    );
    // Vitest would transform a linked package, unlike an installed one.
    writeFileSync(
      join(home, "vitest.config.mjs"),
      "export default { test: { server: { deps: { external: [/\\/dist\\//] } } } };",
    );
    const env = Object.fromEntries(
      Object.entries(process.env).filter(([name]) => !name.startsWith("VITEST")),
    );
    const options = { cwd: home, env: { ...env, NO_COLOR: "1" }, encoding: "utf8" };
    expect(execFileSync(process.execPath, ["node_modules/vitest/vitest.mjs", "run"], options)).toContain(
      "2 passed",
    );
  });
});

describe("the bugs of libraries from npm", () => {
  const { cli, install } = folder("examples/library-bugs");
  beforeAll(install);

  // The fault and the load are named to save time; examples/library-bugs/README.md has the blind hunts.
  it.each([
    ["postgres-js", "reset", "-d 3s --rate 20 --fault-interval 0.5s", "the accounts sum to 0"],
    ["drizzle", "lost-reply", "-d 3s --rate 10 --fault-interval 0.5s", "no recovery"],
    ["bullmq", "outage", "-d 60s --rate 0.5", "every job runs"],
  ])("%s fails under %s, and its control does not", async (system, fault, load, finding) => {
    const hunt = `hunt --system ${system} --faults ${fault} ${load} --seed 1 --jobs 1 --trials 60 --shrink-budget 0 --verbose`;
    const { status, stdout } = await cli(hunt);
    expect({ status, stdout }).toMatchObject({ status: 1, stdout: expect.stringContaining(finding) });
    const repeat = /Repeat +npx faultline (.*)/.exec(stdout)[1];
    expect(await cli(`${repeat.replaceAll("'", "")} --set control=true`)).toMatchObject({ status: 0 });
  });
});

describe("the service on etcd", () => {
  const { cli, link, latest } = folder("examples/etcd-service");
  beforeAll(() => link("etcd3"));

  it("is valid and repeats on raftkv, and the report says so", async () => {
    const note = "raftkv stood in for etcd";
    const { status, stdout } = await cli("run --system billing --faults partition,power -d 8 --seed 1");
    expect({ status, stdout }).toMatchObject({ status: 0, stdout: expect.stringContaining(note) });
    expect(JSON.parse(latest("result.json")).nondeterminism).toBeUndefined();
    expect(latest("report.html")).toContain(note);
  });

  // bench/search/hunts.ts has the blind hunts.
  it("has its mistake with the watch found by a hunt", async () => {
    const hunt =
      "hunt --system billing --set bug=watch --faults reset -d 3s --rate 5 --seed 1 --jobs 1 --trials 40 --shrink-budget 0 --no-corpus";
    expect(await cli(hunt)).toMatchObject({
      status: 1,
      stdout: expect.stringContaining('"every replica has every flag" does not hold'),
    });
    expect(latest("messages.jsonl")).toMatch(/KV\/Put \{key: \\"replicas\/.*"text":"await lease\.put/);
  });
});
