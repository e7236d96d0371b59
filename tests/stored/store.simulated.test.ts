/** What earlier releases stored opens whole with the packed package. reruns.simulated.test.ts has the costly uses of it. */

import { rmSync } from "node:fs";
import { join } from "node:path";
import { inflateRawSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import { extracted } from "../../reports/html/html.ts";
import { expectPages, installed } from "./testing/package.ts";
import {
  ANOMALY,
  CROSS_CHECKED,
  EXPECTED,
  EXPLORED,
  INVALID,
  KIOSK,
  KV,
  LARGE,
  NIGHT,
  TUNING,
  VALID,
} from "./testing/stored.ts";

const REAL = "set/2025-01-31-030000-seed3";
const SCHEDULED = "store/set/2026-12-30-104222-seed1";

const { open } = installed(["pg", "ioredis"]);
const events = (lines: string): { f: string; type: string; time: number }[] =>
  JSON.parse(`[${lines.trim().replaceAll("\n", ",")}]`);

describe("a run directory", () => {
  it.each([
    ["0.1.0", `store/${VALID}`, 0, "raft-invariants", "raft-invariants"],
    ["0.1.0", `store/${INVALID}`, 1, ANOMALY, ANOMALY],
    ["0.1.0", `store/${REAL}`, 0, "logs", "logs"],
    ["0.2.0/projects/service", "store/deposits/2026-12-27-204941-seed1", 0, /^VALID/m, "worker-1"],
    ...EXPLORED.map(
      ({ release, run }) => [`${release}/projects/till`, run, 1, /race condition/i, "PUT /cash"] as const,
    ),
    ["0.4.0/projects/cluster", SCHEDULED, 0, "raft-invariants", "faultSchedule"],
    ["0.4.0/projects/kiosk", "store/labels/2026-12-30-103912-seed0", 1, "the label is empty", "cbb66fc"],
    ["0.5.0/projects/kv", KV.run, 1, /stale read/i, "appendEntries"],
    ["0.6.0/projects/scripts", EXPECTED.unmet, 1, /unexpected result/i, "expects 7"],
    ["0.8.0/projects/large", LARGE, 0, /initial-data: .*keys checked: 5/, "cpu-slow"],
  ] as const)("of %s, %s, is checked and reported", async (folder, run, status, printed, reported) => {
    const { call, text } = open(folder);
    expect(await call(`check ${run} --verbose`)).toMatchObject({
      status,
      stdout: expect.stringMatching(printed),
    });
    await call(`report ${run}`);
    const page = text(`${run}/report.html`);
    expect(page + JSON.stringify(extracted(page, "viewer-data", 1e8))).toContain(reported);
  });

  it("is exported with every event", async () => {
    const { call, text } = open("0.1.0");
    const { stdout } = await call(`export store/${VALID} --format jsonl`);
    expect(events(stdout)).toMatchObject(
      events(text(`store/${VALID}/history.jsonl`).replaceAll('"bites":', '"hits":')),
    );
  });
});

it("a fault schedule of 0.4.0 gives the same faults at the same times of the load", async () => {
  const { call, text, json } = open("0.4.0/projects/cluster");
  const faults = (run: string) =>
    events(text(`${run}/history.jsonl`))
      .filter(({ f, type }) => type === "invoke" && /-(partition|kill)$/.test(f))
      .map((event) => ({ ...event, index: 0, time: event.time - json(`${run}/result.json`).phases.load }));
  expect(await call("run --plan schedule.yaml")).toMatchObject({ status: 0 });
  expect(json("store/latest/plan.json")).toMatchObject(json(`${SCHEDULED}/plan.json`));
  expect(faults(SCHEDULED)).toHaveLength(4);
  expect(faults("store/latest")).toMatchObject(faults(SCHEDULED));
  for (const { kind, what } of json(`${SCHEDULED}/result.json`).scope.checked)
    expect(json("store/latest/result.json").scope.checked).toContainEqual(
      expect.objectContaining({ kind, what, count: expect.any(Number) }),
    );
});

it.each([
  ["0.1.0", `suite --resume store/${NIGHT}`],
  ["0.1.0-e5c02b10", "hunt --resume store/campaigns/hunt-2026-12-26-154707-1of2"],
  ["0.8.0/projects/dense", "merge store --store merged"],
  ["0.8.0-561ac6f9/projects/hunts", "suite --resume store/suites/interrupted/2027-01-04-092145"],
  ["0.8.0-561ac6f9/projects/hunts", "merge shards --store merged"],
])("a campaign of %s is refused by %s", async (folder, line) => {
  expect(await open(folder).call(line)).toMatchObject({
    status: 254,
    stderr: expect.stringMatching(/can\s+neither\s+resume\s+nor\s+merge/),
  });
});

it("a real failure of 0.8.0 is served with its use of memory and its related runs", async () => {
  const { original, simulated, confirmed } = CROSS_CHECKED;
  const origin = await open("0.8.0/projects/real").serve();
  await expectPages(origin, [
    [`/runs/${original}/report.html`, "confirmed on processes", simulated, confirmed],
    ["/suites/real/2027-01-03-094323/", "F-45fb5a", "confirmed on processes"],
  ]);
  const report = await (await fetch(`${origin}/runs/${original}/report.html`)).text();
  const plotted = inflateRawSync(Buffer.from(/id="viewer-data">([^<]*)/.exec(report)![1]!, "base64"));
  expect(String(plotted)).toContain('"Memory"');
});

it.each(EXPLORED)("the findings of $release are accepted from their records", async ({ release, ids }) => {
  const { path, call, text } = open(`${release}/projects/till`);
  const entries = () =>
    parse(text("faultline.accepted.yaml")).accepted.map(({ date: _, ...entry }: { date: string }) => entry);
  const then = entries();
  rmSync(join(path, "faultline.accepted.yaml"));
  expect(await call(`accept ${ids.join(" ")} --reason known`)).toMatchObject({ status: 0 });
  expect(entries()).toMatchObject(then);
});

describe("the nights of 0.4.0", () => {
  const { label, debt, night } = KIOSK;

  it("are served with their findings, commits, overrides, scopes and reports", async () => {
    const { serve, text } = open("0.4.0/projects/kiosk");
    const commits = ["cbb66fc", "80c78e5", "41c1e9c"];
    const report = `${night}/runs/labels/2026-12-30-103945-seed0/report.html`;
    await expectPages(await serve(), [
      ["/", label, debt],
      ["/findings/", label, debt, "regressed", ...commits],
      ["/runs/", "2026-12-30-103912-seed0"],
      ["/suites/nightly/", ...commits, "41c1e9c-dirty", "--set rate=20"],
      [`/${night}/`, "the label is empty", "the stock is negative"],
      // This night has no finding, so only its scope names the checkers.
      ["/suites/nightly/2026-12-30-103948/", "invariant of label", "invariant of stock"],
      [`/${report}`, text(`store/${report}`)],
    ]);
  });

  it("are history to the next, in which one acceptance holds and the other has lapsed", async () => {
    const { call, json } = open("0.4.0/projects/kiosk");
    const [back, known] = json(`store/${night}/summary.json`).tracked;
    const { status, stdout } = await call("suite suite.yaml --jobs 1 --json");
    expect(JSON.parse(stdout).tracked).toMatchObject([
      {
        id: label,
        detail: "label: the label is empty",
        state: "ongoing",
        fails: true,
        regressed: back.regressed,
        appeared: back.appeared,
      },
      {
        id: debt,
        accepted: "known",
        fails: false,
        appeared: known.appeared,
        seen: { first: known.seen.first, campaigns: 3 },
      },
    ]);
    expect(status).toBe(1);
  });
});

it("a stored tuning is served", async () => {
  await expectPages(await open("0.3.0/tuned").serve(), [
    ["/tunings/", "Which tick serves best?"],
    [`/${TUNING}/`, "raftkv.tickMs=50"],
    ["/hunts/"],
  ]);
});

it("a store is served at the same routes", async () => {
  const { call, text, serve } = open("0.1.0");
  await call(`report store/${INVALID}`);
  const origin = await serve();
  await expectPages(origin, [
    ["/", VALID],
    [`/runs/${INVALID}/`, ANOMALY],
    [`/runs/${INVALID}/report.html`, ANOMALY],
    [`/runs/${REAL}/text/members/n1.log`, "ready to serve clients"],
    [`/runs/${VALID}/files/history.jsonl`, text(`store/${VALID}/history.jsonl`)],
    [`/runs/${VALID}/run.zip`, "messages.jsonl"],
    ["/suites/", "nightly"],
    ["/suites/nightly/", NIGHT],
    [`/${NIGHT}/`, ANOMALY],
  ]);
  const post = (path: string) => fetch(origin + path, { method: "POST", headers: { origin } });
  const compared = await fetch(`${origin}/compare?a=${VALID}&b=${VALID}`);
  expect([compared.status, await compared.text()]).toEqual([200, expect.stringContaining("latency")]);
  expect(await post(`/runs/${VALID}/replay`)).toMatchObject({ status: 200, url: `${origin}/replays/1` });
  expect(await post("/replays/1/stop")).toMatchObject({ status: 200, url: `${origin}/replays/1` });
});
