/** The tutorial for Go, on examples/gateway, with its commands as they are printed. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { RESTART } from "../../core/plan/case.ts";
import { Counts } from "../../tests/docs/testing/counts.ts";
import { blocks, read } from "../../tests/docs/testing/pages.ts";
import { edit, FIX, MISTAKES, REPLICAS } from "../../tests/verdicts/testing/gateway.ts";
import { folder } from "./testing/folder.ts";
import { buildGo } from "./testing/languages.ts";

const page = read("docs/guides/languages.md");
const linesOf = (kind: RegExp): string[] => blocks(page, kind).flatMap(({ body }) => body.trim().split("\n"));
const project = folder("examples/gateway");
const counts = new Counts();
const step = (line: string) => counts.faultline(line.split(" "), project.home, line);

it("goes from init to a dead watch, its fix and a pass", async () => {
  const [init, broken, fixed] = linesOf(/^sh gateway$/).flatMap(
    (line) => line.split("npx faultline ")[1] ?? [],
  );
  writeFileSync(
    join(project.home, "package.json"),
    '{ "devDependencies": { "faultline": "npm:@example/faultline" } }',
  );
  project.link();
  const { stdout } = step(init);
  for (const line of linesOf(/^text gateway$/)) expect(stdout).toContain(line);

  const edited = [...REPLICAS, ...FIX].map(([, , to]) => to).join();
  for (const line of linesOf(/^diff gateway$/).filter((each) => each.startsWith("+")))
    expect(edited).toContain(line.replace(/^\+\s*(store: )?/, ""));
  edit(project.home, REPLICAS);
  buildGo(project.home, "faultline-app");
  expect(step(broken)).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(
      /Dead watch: app-\d still .*watch\.go:29.*is compacted.*not opened again.*GET \/routes/s,
    ),
  });

  edit(project.home, FIX);
  buildGo(project.home, "faultline-app");
  expect(step(fixed)).toMatchObject({ status: 0 });
  await expect(counts.table).toMatchFileSnapshot("../../tests/docs/testdata/go-tutorial-counts.tsv");
});

/** Runs a plan on the fixed example with a mistake, which is then taken out again. */
async function mistaken(name, plan) {
  const { edits } = MISTAKES[name];
  const originals = edits.map(([file]) => [file, readFileSync(join(project.home, file))]);
  edit(project.home, edits);
  buildGo(project.home, "faultline-app");
  for (const [file, source] of originals) writeFileSync(join(project.home, file), source);
  writeFileSync(join(project.home, "plan.json"), JSON.stringify({ system: "gateway", seed: 1, ...plan }));
  return project.cli("run --plan plan.json --shrink-budget 0");
}

it("finds a watch that stays on a member without a leader", async () => {
  const { status, stdout } = await mistaken("leaderless-member", {
    services: { store: { replicas: 3 } },
    faults: ["partition"],
    duration: 0.5,
    roundsPerBoot: 4,
    // With this seed, the stale replica is not the application's leader. The leader has a second watcher of the same
    // keys, and a report names no line of watch.go if it cannot tell which watcher matters.
    seed: 4,
  });
  expect(stdout).toMatch(/ watch: app-\d still .*watch\.go:\d+.*with store-\d back/s);
  expect(status).toBe(1);
});

it("finds a write between the first read and the watch", async () => {
  const put = (name, thread) => ({
    f: "PUT /routes/{name}",
    value: { path: { name }, query: { upstream: name } },
    thread,
  });
  const { status, stdout } = await mistaken("gap-at-start", {
    concurrency: 3,
    faults: ["at-call", "kill"],
    script: [],
    exploredCase: {
      before: [put("blog", 0)],
      during: [{ f: RESTART, value: "app-1" }, put("shop", 1)],
      faults: [{ action: "late-reply", from: "app", to: "store", operation: "KV/Range", nth: 1, forMs: 500 }],
      reads: [0, 1].map((thread) => ({ f: "GET /routes", value: {}, thread })),
      gapMs: 200,
      settleMs: 2_900,
      isAsynchronous: true,
    },
  });
  expect(stdout).toMatch(/misses revision \d+ \(put routes\/shop\)/);
  expect(status).toBe(1);
});
