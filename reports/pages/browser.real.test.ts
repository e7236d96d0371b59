/** The report in a real browser: `npx vitest run --config vitest.system.config.ts reports`. */

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { checkTransactions } from "../../checkers/index.ts";
import { asCalled, linearizable } from "../../checkers/linearizable/checker.ts";
import { register } from "../../checkers/models/register.ts";
import { watchChecker } from "../../checkers/watch/checker.ts";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { parseHistory } from "../../core/history/notation.ts";
import type { Op } from "../../core/history/op.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { RunResult } from "../../core/result.ts";
import { run } from "../../core/runner/run.ts";
import { assemble } from "../../src/run/assemble.ts";
import { parsePlan } from "../../systems/plan.ts";
import { explainer } from "../../systems/raftkv/explain/explainer.ts";
import { served } from "../testdata/calls.ts";
import { type ReportOptions, renderReport } from "./run.ts";
import { renderRunning } from "./running.ts";
import { flawsOf } from "./testing/accessibility.ts";
import { labelsOn, launchBrowser, openReport, overlapsAmong, settled } from "./testing/browser.ts";

const folder = mkdtempSync(join(tmpdir(), "faultline-report-"));
let browser: Browser;

beforeAll(async () => {
  browser = await launchBrowser();
});
afterAll(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true, force: true });
});

async function finished(input: PlanInput): Promise<FinishedRun> {
  const plan = parsePlan(input);
  const events: Op[] = [];
  const done = await run(assemble(plan), { messages: true, record: (event) => events.push(event) });
  return {
    plan,
    history: done.history,
    torn: false,
    trace: done.trace,
    messages: done.messages,
    result: done.result,
  };
}

interface Opened {
  readonly page: Page;
  /** Everything that must not happen: requests, errors, dialogs. */
  readonly trouble: string[];
}

async function open(run: FinishedRun, name: string, options: Partial<ReportOptions> = {}): Promise<Opened> {
  const file = join(folder, `${name}.html`);
  const viewport = { width: 1200, height: 900 };
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(
    file,
    await renderReport(run, { repeat: `npx faultline run --seed ${run.plan.seed}`, explainer, ...options }),
  );
  const page = await browser.newPage({ viewport });
  const trouble: string[] = [];
  const address = pathToFileURL(file).href;
  page.on("request", (request) => {
    if (request.url().split("#")[0] !== address) trouble.push(`request ${request.url()}`);
  });
  page.on("console", (message) => {
    if (message.type() === "error" || message.type() === "warning") trouble.push(message.text());
  });
  page.on("pageerror", (error) => trouble.push(String(error)));
  page.on("dialog", (dialog) => {
    trouble.push(`dialog ${dialog.message()}`);
    void dialog.dismiss();
  });
  await page.goto(address);
  await page.locator("#matches:not(:empty)").waitFor({ state: "attached" });
  await settled(page);
  return { page, trouble };
}

/** What the lanes show, as an image. */
async function picture(page: Page): Promise<string> {
  await settled(page);
  return page.evaluate<string>("document.getElementById('lanes-canvas').toDataURL()");
}

/** Pixels of the lanes that have been drawn on. */
async function inked(page: Page): Promise<number> {
  await settled(page);
  return page.evaluate<number>(`(() => {
    const canvas = document.getElementById("lanes-canvas");
    const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    let count = 0;
    for (let i = 3; i < data.length; i += 4) if (data[i] > 0) count++;
    return count;
  })()`);
}

async function text(locator: Locator): Promise<string> {
  return (await locator.textContent()) ?? "";
}

async function nodeCount(page: Page): Promise<number> {
  return page.evaluate<number>("document.getElementsByTagName('*').length");
}

/** How many events the list has. */
async function matches(page: Page): Promise<number> {
  await settled(page);
  return Number.parseInt(await text(page.locator("#matches")), 10);
}

async function found(page: Page, search: string): Promise<string[]> {
  await page.locator("#search").fill(search);
  await settled(page);
  return page.locator("#list .line:visible .said").allTextContents();
}

/** The title of what is selected. */
function selected(page: Page): Promise<string> {
  return text(page.locator("#selection h2"));
}

/** What stands under a heading of the details. */
function under(page: Page, heading: string): Locator {
  return page.locator(
    `xpath=//*[@id="selection"]/*[not(self::h3)][preceding-sibling::h3[1][.="${heading}"]]`,
  );
}

/** What is on the first screen: its words, the picture's edges, and the texts of the picture that overlap or stick out. */
const SCREEN = `(() => {
  const words = [];
  const walker = document.createTreeWalker(document.getElementById("verdict"), NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    if (!node.parentElement.checkVisibility() || node.parentElement.closest(".logs")) continue;
    for (const { 0: word, index } of node.data.matchAll(/\\S+/g)) {
      const range = new Range();
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      const { top, width } = range.getBoundingClientRect();
      if (width > 0 && top < innerHeight) words.push(word);
    }
  }
  const svg = [...document.querySelectorAll("#picture svg")].find((each) => each.checkVisibility());
  const frame = svg.getBoundingClientRect();
  const texts = [...svg.querySelectorAll("text")].map((each) => [each.textContent, each.getBoundingClientRect()]);
  const overlap = (a, b) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 2 && b.top < a.bottom - 2;
  const misplaced = texts.filter(([, a]) => a.left < frame.left - 1 || a.right > frame.right + 1 || texts.some(([, b]) => a !== b && overlap(a, b)));
  return {
    words: words.length,
    bottom: frame.bottom,
    scale: Math.min(frame.width / svg.viewBox.baseVal.width, frame.height / svg.viewBox.baseVal.height),
    misplaced: misplaced.map(([text]) => text),
    numbers: [...svg.querySelectorAll(".step")].map((each) => each.textContent),
    steps: [...document.querySelectorAll(".steps li")].map((each) => each.dataset.step),
    repeat: document.querySelector("#verdict .command").getBoundingClientRect().bottom,
    width: document.documentElement.scrollWidth,
  };
})()`;

async function expectFirstScreen(page: Page): Promise<void> {
  for (const width of [400, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    const screen = await page.evaluate(SCREEN);
    expect(screen.words).toBeGreaterThan(30);
    expect(screen.words).toBeLessThanOrEqual(150);
    expect(screen.bottom).toBeLessThanOrEqual(800);
    expect(screen.scale).toBeGreaterThan(0.8);
    expect(screen.misplaced).toEqual([]);
    expect(screen.numbers.length).toBeGreaterThan(0);
    expect(screen.steps).toEqual(expect.arrayContaining(screen.numbers));
    expect(screen.steps.length).toBeLessThanOrEqual(5);
    expect(screen.width).toBeLessThanOrEqual(width);
    if (width === 1280) expect(screen.repeat).toBeLessThanOrEqual(800);
  }
}

it("opens with the picture of a lost watch event", async () => {
  const watch = {
    key: "a",
    end: "b",
    start: 2,
    previous: false,
    progress: false,
    fragment: false,
    filters: [],
  };
  const request = { watches: [watch], lifetime: 1, ask: [], until: 0, continues: false, keep: false };
  const responses = [2, 4].map((revision) => ({
    ...{ kind: "events", at: 0, revision, fragment: false, compactRevision: 0 },
    events: [{ type: "put", key: "a", revision, value: `v${revision}` }],
  }));
  const puts = [2, 3, 4].map(
    (n) => `${n}s 0@n1 invoke put {"key":"a","value":"v${n}"}\n${n}s 0@n1 ok put {"revision":${n}}`,
  );
  const history = parseHistory(`${puts.join("\n")}
    60s 1@n2 invoke watch ${JSON.stringify(request)}
    61s 1@n2 ok     watch ${JSON.stringify({ watches: [{ responses, ended: "" }] })}`);
  const base = synthetic(0, String);
  const verdicts = [watchChecker.check(history, new Budget(1_000))];
  const { page, trouble } = await open(
    { ...base, history, result: { ...base.result, validity: "invalid", verdicts } },
    "watch",
  );
  expect(await text(page.locator("#verdict h1"))).toMatch(/lost.* event/i);
  await expectFirstScreen(page);
  expect(trouble).toEqual([]);
});

it("opens with the cycle of transactions, and needs no script for it", async () => {
  const history = parseHistory(`
    0 invoke txn [["r", "x", null], ["append", "y", 1]]
    1 invoke txn [["r", "y", null], ["append", "x", 2]]
    0 ok     txn [["r", "x", []], ["append", "y", 1]]
    1 ok     txn [["r", "y", []], ["append", "x", 2]]
    2 invoke txn [["r", "x", null], ["r", "y", null]]
    2 ok     txn [["r", "x", [2]], ["r", "y", [1]]]`);
  const base = synthetic(0, String);
  const result = { ...base.result, validity: "invalid", verdicts: [checkTransactions(history)] };
  const source = { name: "history.edn", notes: [] };
  const report = await renderReport({ ...base, history, result }, { repeat: "npx faultline check", source });
  const page = await browser.newPage();
  await page.setContent(report.replace(/<script nonce.*?<\/script>/gs, ""));
  expect(await page.locator("#picture .wide .card").count()).toBe(2);
  expect(await page.locator("#picture .wide .link-label > text").allTextContents()).toEqual([
    expect.stringMatching(/^rw [xy]$/),
    expect.stringMatching(/^rw [xy]$/),
  ]);
  await expectFirstScreen(page);
  const plain = await browser.newPage({ javaScriptEnabled: false });
  await plain.setContent(report);
  for (const id of ["picture", "story", "checkers"])
    expect(await plain.locator(`#${id}`).isVisible(), id).toBe(true);
});

it("shows every cell of a service's account without scrolling sideways, on a phone too", async () => {
  const history = parseHistory(`
    0ms nemesis invoke start-lost-reply {}
    0ms nemesis ok start-lost-reply {"nth":"1"}
    10ms 0@api-1 invoke deposit
    900ms 0@api-1 ok deposit
    1s 0@api-1 invoke balance
    2s 0@api-1 ok balance 10`);
  const update = `update ${"wallet".repeat(20)} set balance = balance + 5`;
  const messages = served(11, 900, [20, update, "UPDATE 1", true], [30, update, "x".repeat(60)]);
  const anomalies = [{ name: "wrong", guarantee: "", explanation: "", witness: [5] }];
  const verdicts = [{ checker: "check", validity: "invalid", reason: "wrong", anomalies }];
  const base = synthetic(0, String);
  const result = { ...base.result, validity: "invalid", verdicts };
  const plan = { ...base.plan, services: {}, script: [] };
  const { page, trouble } = await open({ ...base, plan, history, messages, result }, "account");
  for (const width of [320, 390, 700, 900, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    const outcome = await page.locator(".account td", { hasText: "the reply is lost" }).boundingBox();
    expect(outcome.y + outcome.height).toBeLessThanOrEqual(800);
    const edges = await page.evaluate<number[]>(`[...document.querySelectorAll(".account :is(td, th)")]
      .map((cell) => cell.getBoundingClientRect().left + cell.scrollWidth)`);
    expect(Math.max(...edges), `at ${width} pixels`).toBeLessThanOrEqual(width);
  }
  await page.locator(".account tr", { hasText: "the reply is lost" }).click();
  expect(await selected(page)).toMatch(/^request: api-1/);
  expect(await text(under(page, "Reply"))).toContain("UPDATE 1");
  await page.locator(".account tr.wrong").click();
  expect(await selected(page)).toBe("balance of client 0");
  expect(trouble).toEqual([]);
});

describe("the report of a violation", () => {
  let opened: Opened;
  beforeAll(async () => {
    const splitBrain = await finished({ workload: "register", bug: "quorum-half", seed: 5, duration: 15 });
    expect(splitBrain.result?.validity).toBe("invalid");
    opened = await open(splitBrain, "invalid");
  });

  it("loads nothing and reports no error", () => {
    expect(opened.trouble).toEqual([]);
  });

  it("has the picture on the first screen, and the violation in the viewer under it", async () => {
    const { page } = opened;
    await expectFirstScreen(page);
    const drawn = (await page.locator("#picture .wide text").allTextContents()).join("\n");
    for (const part of ["partition", "term 2", "term 3"]) expect(drawn).toContain(part);
    expect(await page.locator("#picture .wide .link.conflict").count()).toBe(1);
    expect(await text(page.locator("#selection .step"))).toContain(
      await text(page.locator(".steps li").last()),
    );
    expect(await page.locator("#list .is-related[aria-selected=true]").isVisible()).toBe(true);
  });

  it("selects the event of each step, and of an operation of the picture", async () => {
    const { page } = opened;
    const titles: string[] = [];
    for (const step of await page.locator(".steps li").all()) {
      await step.press("Enter");
      titles.push(await selected(page));
    }
    expect(titles.join("; ")).toMatch(/^fault; .*of client \d+; .*leader: n\d; .*of client \d+$/);
    await page
      .locator("#picture .wide .operation[data-select]")
      .first()
      .click({ position: { x: 4, y: 8 } });
    expect(titles).toContain(await selected(page));
    expect(await under(page, "Messages that it caused").count()).toBe(2);
    expect((await under(page, "In force at this moment").allTextContents()).join()).toContain("partition");
  });

  it("names the anomaly, and says how to repeat it", async () => {
    const header = opened.page.locator("#verdict");
    expect(await header.locator(".headline .mark").getAttribute("aria-label")).toBe("invalid");
    expect(await text(header.locator("h1"))).toMatch(/^Split brain/);
    expect(await text(header.locator(".command code").first())).toBe("npx faultline run --seed 5");
  });

  it("hands over the line that repeats the run", async () => {
    const { page } = opened;
    const button = page.locator("#verdict [data-copy]").first();
    await button.click();
    expect(await page.evaluate("String(document.getSelection())")).toBe("npx faultline run --seed 5");
    await expect.poll(() => text(button)).not.toBe("Copy");
  });

  it("zooms the lanes", async () => {
    const { page } = opened;
    expect(await inked(page)).toBeGreaterThan(10_000);
    const before = await picture(page);
    await page.locator("[data-action=in]").click();
    expect(await picture(page)).not.toBe(before);
  });

  it("leads from a proof to its operation, and goes back", async () => {
    const { page } = opened;
    await page.getByRole("button", { name: "The violation" }).click();
    const culprit = await selected(page);
    await page.getByRole("tab", { name: "Details" }).click();
    const proof = page.locator("#story table tbody tr").first();
    await proof.locator("[data-select]").click();
    expect(await text(page.locator("#selection"))).toContain(await text(proof.locator("td").first()));
    expect(await selected(page)).not.toBe(culprit);
    await page.goBack();
    await expect.poll(() => selected(page)).toBe(culprit);
  });

  it("searches by function, key and text, and finds messages too", async () => {
    const { page } = opened;
    for (const line of await found(page, "f:cas")) expect(line).toContain("cas ");
    const cas = await matches(page);
    await found(page, "f:cas key:r1");
    expect(await matches(page)).toBeGreaterThan(0);
    expect(await matches(page)).toBeLessThan(cas);
    expect(await found(page, "no such value anywhere")).toEqual([]);
    expect((await found(page, "vote kind:message")).length).toBeGreaterThan(0);
    await found(page, "");
  });

  it("obeys the keyboard", async () => {
    const { page } = opened;
    await page.locator("#lanes").focus();
    const pictures = new Set<string>();
    for (const key of ["0", "+", "v", "ArrowRight", "-"]) {
      await page.keyboard.press(key);
      pictures.add(await picture(page));
    }
    expect(pictures.size).toBe(5);
    await page.keyboard.press("v");
    const culprit = await selected(page);
    await page.keyboard.press("ArrowDown");
    expect(await selected(page)).not.toBe(culprit);
    await page.keyboard.press("ArrowUp");
    expect(await selected(page)).toBe(culprit);
    await page.locator("#list").press("End");
    await settled(page);
    const box = await page.locator("#list").boundingBox();
    const last = await page.locator("#list [aria-selected=true]").boundingBox();
    expect(last.y).toBeGreaterThanOrEqual(box.y);
    expect(last.y + last.height).toBeLessThanOrEqual(box.y + box.height + 1);
    await page.keyboard.press("Escape");
    expect(await page.locator("#tested").isVisible()).toBe(true);
    await page.getByRole("tab", { name: "Events" }).press("ArrowRight");
    expect(await page.locator("#story").isVisible()).toBe(true);
    await page.keyboard.press("/");
    expect(await page.evaluate("document.activeElement.id")).toBe("search");
  });

  it("lays the clients out by node", async () => {
    const { page } = opened;
    const before = await picture(page);
    await page.locator("#lanes-by").selectOption("node");
    expect(await picture(page)).not.toBe(before);
    await page.locator("#lanes-by").selectOption("client");
  });

  it("draws in the dark", async () => {
    const { page } = opened;
    const light = await picture(page);
    await page.emulateMedia({ colorScheme: "dark" });
    expect(await picture(page)).not.toBe(light);
    await page.emulateMedia({ colorScheme: "light" });
  });

  it("fits on a narrow screen", async () => {
    const { page } = opened;
    await page.setViewportSize({ width: 390, height: 800 });
    await page.getByRole("button", { name: "The violation" }).click();
    for (const tab of await page.locator("#viewer .head [role=tab]").all()) {
      await tab.click();
      expect(
        await page.evaluate("document.documentElement.scrollWidth"),
        await text(tab),
      ).toBeLessThanOrEqual(390);
    }
    await page.setViewportSize({ width: 1200, height: 900 });
  });

  it("has no serious flaw of accessibility", async () => {
    await opened.page.getByRole("tab", { name: "Events" }).click();
    expect(await flawsOf(opened.page)).toEqual([]);
  });

  it("was without trouble to the end", () => {
    expect(opened.trouble).toEqual([]);
  });
});

describe("the report of a pass", () => {
  let passed: FinishedRun;
  let page: Page;
  beforeAll(async () => {
    passed = await finished({
      nodes: 3,
      faults: ["kill"],
      target: "leaders",
      faultInterval: 5,
      probeInterval: 0.1,
      seed: 3,
      duration: 15,
    });
    const { trouble } = await open(passed, "valid", { build: "1.2.3 (abc)", commit: "3fa9c1d" });
    expect(trouble).toEqual([]);
    page = await openReport(browser, join(folder, "valid.html"));
  });
  /** The start and the length of the window, in seconds. */
  const shown = async (): Promise<{ from: number; span: number }> => {
    await settled(page);
    const [, from, until] = /from (\S+) s to (\S+) s/.exec(await text(page.locator("#matches"))).map(Number);
    return { from, span: until - from };
  };
  const drawn = async (on = page): Promise<string> =>
    (await labelsOn(on)).flatMap(({ text, bottom }) => (bottom < 800 ? text : [])).join("\n");

  it("has the guarantees, the figures, the nodes, the requests and the latency on its first screen", async () => {
    expect(await text(page.locator("h1"))).toMatch(/^No violation of linearizability/);
    expect(await text(page.locator("#verdict"))).toContain("commit 3fa9c1d");
    const figures = await page.locator(".tiles b").allTextContents();
    expect(figures[0]).toBe(passed.history.client.length.toLocaleString("en"));
    for (const part of [
      "n3",
      "leader, term",
      "killed",
      "Requests",
      `outage, ${figures[3]}`,
      "Latency",
      "10 ms",
    ])
      expect(await drawn()).toContain(part);
    expect(await drawn()).not.toContain("process");
    expect(overlapsAmong(await labelsOn(page))).toEqual([]);
    for (const fact of [/1\.2\.3/, /liveness\s*valid/, /kill\s*×\d/])
      expect(await text(page.locator("#tested"))).toMatch(fact);
    expect(await flawsOf(page)).toEqual([]);
  });

  it("zooms and pans by keyboard", async () => {
    const before = await shown();
    await page.getByRole("button", { name: "Zoom in" }).press("Tab");
    await page.keyboard.press("+");
    const zoomed = await shown();
    expect(zoomed.span).toBeCloseTo(before.span / 2, 0);
    await page.keyboard.press("ArrowRight");
    expect((await shown()).from).toBeGreaterThan(zoomed.from);
    await page.keyboard.press("0");
    expect(await shown()).toEqual({ from: 0, span: expect.closeTo(passed.history.end / 1e9) });
  });

  it("zooms to what a mouse drags across a plot, and by two fingers", async () => {
    await page.locator("#lanes").press("+");
    const before = await shown();
    const box = await page.locator("#lanes").boundingBox();
    const [xAt, y] = [(share) => box.x + 100 + (box.width - 100) * share, box.y + box.height - 3];
    await page.mouse.move(xAt(0.25), y);
    expect(await text(page.locator("#tooltip"))).toMatch(/\d+ ok, \d+ fail/);
    await page.mouse.down();
    await page.mouse.move(xAt(0.75), y);
    await page.mouse.up();
    expect(await shown()).toEqual({
      from: expect.closeTo(before.from + before.span / 4, 1),
      span: expect.closeTo(before.span / 2, 1),
    });
    const session = await page.context().newCDPSession(page);
    const touch = (type, ...shares) =>
      session.send("Input.dispatchTouchEvent", {
        type,
        touchPoints: shares.map((share, id) => ({ id, x: xAt(share), y })),
      });
    await touch("touchStart", 0.4, 0.6);
    await touch("touchMove", 0.3, 0.7);
    await touch("touchEnd");
    expect((await shown()).span).toBeCloseTo(before.span / 4, 1);
  });

  it("plots one kind of operation, and adds quantiles and the clients to the same window", async () => {
    const before = await shown();
    await page.getByLabel("Plotted operations").selectOption({ label: "cas" });
    await page.getByLabel("Quantiles").check();
    await page.getByLabel("Operations and messages").check();
    for (const part of [/cas requests/, /p99/, /client \d/]) expect(await drawn()).toMatch(part);
    expect(await shown()).toEqual(before);
  });

  it("follows a link to the settings by keyboard", async () => {
    await page.getByRole("link", { name: "settings" }).press("Enter");
    await page.locator("#plan").waitFor();
    expect(await flawsOf(page)).toEqual([]);
  });

  it("has the same axis while the run goes on, with the nodes' memory", async () => {
    const usage = [1, 2, 3].map((second) => ({
      time: second * 1e9,
      node: "n1",
      memoryBytes: second * 2 ** 20,
    }));
    const state = { now: passed.history.end, writtenAt: "noon", faults: [{ fault: "kill" }], warnings: [] };
    const file = join(folder, "running.html");
    writeFileSync(file, renderRunning({ ...passed, usage, messages: [], result: undefined }, state));
    const running = await openReport(browser, file);
    for (const part of ["killed", "Requests", "Latency", "Memory", "3 MB"])
      expect(await drawn(running)).toContain(part);
    expect(await flawsOf(running)).toEqual([]);
  });
});

it("shows the order that was found, and the model's state along it", async () => {
  const history = parseHistory(
    [1, 2, 3, 4, 5]
      .map((n) => `0 invoke write ${n}\n0 ok write\n1 invoke read\n1 ok read ${n < 5 ? n : 2}`)
      .join("\n"),
  );
  const base = synthetic(0, String);
  const verdicts = [linearizable(register(), asCalled).check(history, new Budget(10_000))];
  const { page, trouble } = await open(
    { ...base, history, result: { ...base.result, validity: "invalid", verdicts } },
    "order",
  );
  const before = await picture(page);
  await page.getByRole("tab", { name: "Linearization" }).click();
  expect(await picture(page)).not.toBe(before);
  const states = page.locator("#prefix tbody td:last-child");
  expect((await states.allTextContents()).join(" ")).toBe("1 1 2 2 3 3 4 4 5 impossible");
  await states.nth(4).click();
  expect(await text(under(page, "Request"))).toBe("write 3");
  expect(await text(under(page, "In the order that was found").first())).toBe("State after it3");
  expect(trouble).toEqual([]);
});

it("shows the order of a valid run too", async () => {
  const history = parseHistory(
    "0 invoke write 1\n1 invoke write 2\n0 ok write\n1 ok write\n0 invoke read\n0 ok read 1",
  );
  const base = synthetic(0, String);
  const verdicts = [linearizable(register(), asCalled).check(history, new Budget(10_000))];
  const { page, trouble } = await open(
    { ...base, history, result: { ...base.result, verdicts } },
    "valid-order",
  );
  const before = await picture(page);
  await page.getByRole("tab", { name: "Linearization" }).click();
  expect(await picture(page)).not.toBe(before);
  const states = page.locator("#prefix tbody td:last-child");
  expect(await states.allTextContents()).toEqual(["2", "1", "1"]);
  await states.first().click();
  expect(await text(under(page, "Request"))).toBe("write 2");
  expect(trouble).toEqual([]);
});

/** A run made by hand: `count` operations on ten clients, one in a hundred unanswered, one in fifty failed. */
function synthetic(count: number, value: (i: number) => string): FinishedRun {
  const events: Op[] = [];
  const processes = Array.from({ length: 10 }, (_, thread) => thread);
  for (let i = 0; i < count; i++) {
    const thread = i % 10;
    const process = processes[thread] as number;
    const time = i * 1_000_000;
    const fields = { process, node: `n${(thread % 5) + 1}`, f: "write", key: value(i) };
    const completed = { ...fields, time: time + 700_000, index: events.length + 1 };
    events.push({ ...fields, index: events.length, time, type: "invoke", value: value(i) } as Op);
    if (i % 100 === 99) {
      events.push({ ...completed, type: "info", value: value(i), error: value(i) } as Op);
      processes[thread] = process + 10;
    } else if (i % 50 === 48)
      events.push({ ...completed, type: "fail", value: value(i), error: value(i) } as Op);
    else events.push({ ...completed, type: "ok", value: value(i) } as Op);
  }
  const result: RunResult = {
    validity: "valid",
    vacuous: false,
    summary: "made by hand",
    scope: { checked: [], notCompared: [], notTried: [] },
    verdicts: [],
    faults: [],
    nodeEnds: [],
    reached: {},
    counts: { operations: count, events: 0, virtualSeconds: count / 1_000 },
    traceHash: "",
    phases: {},
    notes: [],
  };
  return {
    plan: parsePlan({ faults: [] }),
    history: new History(events),
    torn: false,
    trace: [],
    messages: [],
    result,
  };
}

it("scrolls through 100,000 operations without holding them as elements", async () => {
  const { page, trouble } = await open(
    synthetic(100_000, (i) => `v${i}`),
    "large",
  );
  await page.getByRole("tab", { name: "Events" }).click();
  expect(await matches(page)).toBe(100_000);
  const before = await nodeCount(page);
  expect(await inked(page)).toBeGreaterThan(10_000);
  const list = page.locator("#list");
  const seen = new Set<string>();
  for (const share of [0, 0.25, 0.5, 0.75, 1]) {
    await list.evaluate((box: { scrollTop: number; scrollHeight: number }, part) => {
      box.scrollTop = part * box.scrollHeight;
    }, share);
    await settled(page);
    seen.add(await text(list.locator(".line:visible").last()));
  }
  expect(seen.size).toBe(5);
  expect([...seen].at(-1)).toContain("v99999");
  expect(await found(page, "v77777")).toHaveLength(1);
  await page.keyboard.press("Enter");
  expect(await text(page.locator("#selection"))).toContain("77.777 s");
  const pictures = new Set<string>();
  await page.locator("#lanes").focus();
  for (const key of ["+", "+", "+", "ArrowRight", "ArrowRight", "-", "0"]) {
    await page.keyboard.press(key);
    pictures.add(await picture(page));
  }
  expect(pictures.size).toBeGreaterThanOrEqual(6);
  expect(await nodeCount(page)).toBeLessThan(before + 200);
  expect(await nodeCount(page)).toBeLessThan(8_000);
  expect(trouble).toEqual([]);
});

it("never runs what a hostile history says", async () => {
  const attacks = [
    "</script><script>globalThis.hacked = 1</script>",
    "<img src=x onerror='globalThis.hacked = 1'>",
    '"><svg onload=globalThis.hacked=1>',
    "javascript:globalThis.hacked=1",
    "'-globalThis.hacked-'",
    "<!--<script>",
    "\u0000\u0007\u001b[2J\u202egnp.exe\u2028",
    "\ud800",
    `</style><script>hacked</script>${"x".repeat(1_000_000)}`,
  ];
  const attack = (i: number): string => attacks[i % attacks.length] as string;
  const base = synthetic(300, attack);
  const names = attacks.map((name) => ({
    name,
    guarantee: name,
    explanation: name,
    witness: [0, 1, 2, 3],
  }));
  const hostile: FinishedRun = {
    ...base,
    plan: parsePlan({ workload: attack(0), bug: attack(1), system: attack(2), faults: [attack(1)] }),
    trace: [
      { time: 0, node: "tester", kind: "began", detail: { wall: 0 } },
      ...attacks.map((name, i) => ({
        time: i,
        node: name,
        kind: "become-leader",
        detail: { kind: name, term: i, leader: i },
      })),
    ],
    logs: [{ node: attack(2), lines: attacks.map((text, wall) => ({ wall, text })) }],
    messages: attacks.map((what, i) => ({
      ...{ from: what.slice(0, 60), to: "n2", what, sent: i, arrived: null },
      decoded: { protocol: "http", role: "request", operation: what, exchange: i },
      site: { file: what, line: 1, text: what },
    })),
    files: attacks.map((path, time) => ({ time, node: "n2", call: "rename", path, from: path })),
    result: {
      ...(base.result as RunResult),
      validity: "invalid",
      summary: attack(0),
      verdicts: [
        { checker: attack(0), validity: "invalid", reason: attack(1), checked: 1, anomalies: names },
        { checker: "raft-invariants", validity: "invalid", reason: attack(8), checked: 1, anomalies: names },
      ],
      faults: [
        {
          fault: attack(1),
          colour: "red;}</style><script>globalThis.hacked=1</script>",
          starts: 1,
          hits: 1,
        },
      ],
      nodeEnds: [{ time: 1, node: attack(1), kind: "crash", reason: attack(0) }],
      reached: { [attack(1)]: 1 },
      phases: { [attack(0)]: 1 },
      traceHash: attack(2),
    },
  };
  const { page, trouble } = await open(hostile, "hostile");
  expect(trouble).toEqual([]);
  await page.evaluate("for (const each of document.querySelectorAll('details')) each.open = true");
  expect((await found(page, "kind:request")).join()).toContain(attack(1));
  expect(await text(page.locator("#list"))).toContain("\\u202egnp.exe");
  for (const kind of ["request", "file", "log", "operation"]) {
    expect((await found(page, `kind:${kind} <img`)).length, kind).toBeGreaterThan(0);
    await page.locator("#list .line").first().click();
    expect(await page.locator("#selection pre").first().textContent()).toContain(attack(1));
  }
  await page.evaluate(
    (node) =>
      Object.assign(globalThis.location, { hash: new URLSearchParams({ at: "0", on: node, tab: node }) }),
    attack(1),
  );
  await expect.poll(() => selected(page)).not.toContain("process");
  expect(await page.evaluate("globalThis.hacked")).toBeUndefined();
  expect(await page.locator("img, iframe, object, main script:not([type='text/plain'])").count()).toBe(0);
  expect(await text(page.locator("#verdict h1"))).toContain("</script>");
  expect(trouble).toEqual([]);
});

/** Each second a deposit, for which a node logs a line, and sends a statement to one with an awkward name. */
function service(): FinishedRun {
  const [api, seconds] = ["api-1", [0, 1, 2]];
  const site = {
    file: "api.js",
    line: 7,
    text: "await db.query(sql)",
    callers: [{ file: "routes.js", line: 3, text: "deposit()" }],
  };
  const messages = seconds.flatMap((second) => {
    const message = (ms, from, to, what, role, number, more = {}) => ({
      ...{
        from,
        to,
        what,
        sent: second * 1e9 + ms * 1e6,
        arrived: second * 1e9 + (ms + 1) * 1e6,
        connection: number,
      },
      decoded: { protocol: "http", role, operation: what, exchange: 2 * second + number },
      ...more,
    });
    return [
      message(300, "clients", api, "POST /deposit", "request", 0),
      message(500, api, "db's", `update [$1 = k${second}]`, "request", 1, { site, serves: 2 * second }),
      message(502, "db's", api, `UPDATE ${second}`, "response", 1),
      message(699, api, "clients", "200 OK", "response", 0),
    ];
  });
  return {
    ...synthetic(0, String),
    history: parseHistory(
      seconds
        .map((n) => `${n}300ms 0@${api} invoke deposit(k${n})\n${n}700ms 0@${api} ok deposit(k${n})`)
        .join("\n"),
    ),
    messages,
    trace: [{ time: 0, node: "tester", kind: "began", detail: { wall: 0 } }],
    logs: [
      {
        node: api,
        lines: seconds.map((second) => ({ wall: second * 1e3 + 500, text: `booking k${second}` })),
      },
    ],
  };
}

describe("the viewer of a service", () => {
  let opened: Opened;
  beforeAll(async () => {
    opened = await open(service(), "service", {
      canExec: true,
      replay: { record: null, command: "replay RUN" },
    });
  });

  it("leads from an operation in its lane to a call, its source and its log line", async () => {
    const { page } = opened;
    await page.locator("[data-action=all]").click();
    await settled(page);
    const { width } = await page.locator("#lanes").boundingBox();
    // The second deposit is in the middle of the first lane.
    const position = { x: 100 + (width - 100) * 0.55, y: 35 };
    await page.locator("#lanes-canvas").hover({ position });
    expect(await text(page.locator("#tooltip"))).toBe("1.300 s client 0 @ api-1: deposit k1 → ok");
    await page.locator("#lanes-canvas").click({ position });
    expect(await under(page, "Messages that it caused").count()).toBe(4);
    await under(page, "Messages that it caused").filter({ hasText: "POST" }).click();
    await under(page, "Calls that it caused").click();
    expect(await selected(page)).toBe("request: api-1 → db's");
    expect(await text(under(page, "Reply"))).toContain("UPDATE 1");
    expect(await under(page, "Source").allTextContents()).toEqual([
      "api.js:7await db.query(sql)",
      "called from routes.js:3deposit()",
    ]);
    await under(page, "Logs at this moment").filter({ hasText: "k1" }).click();
    expect(await selected(page)).toBe("log: api-1");
    expect(await text(page.locator("#selection pre").first())).toBe("booking k1");
  });

  it("gives a command for the selected moment, quoted for the shell", async () => {
    const { page } = opened;
    await page.locator("#selection").getByLabel("Node", { exact: true }).selectOption("db's");
    await page.getByLabel("Command to run on the node").fill("echo '$HOME' x");
    expect(await text(page.locator("#exec"))).toBe(
      String.raw`replay RUN --at 1.5s --on 'db'\''s' --exec 'echo '\''$HOME'\'' x'`,
    );
  });

  it("finds a key in all lanes, and a link opens the same again", async () => {
    const { page } = opened;
    const lines = await found(page, "K2");
    expect(lines).toEqual(["deposit k2 → ok", "update [$1 = k2]api.js:7", "booking k2", "UPDATE 2"]);
    await page.locator("#list .line", { hasText: "update [" }).click();
    await settled(page);
    const again = await browser.newPage({ viewport: page.viewportSize() });
    await again.goto(page.url());
    await again.locator("#selection h2").waitFor();
    expect(await text(again.locator("#selection pre").first())).toBe("update [$1 = k2]");
    await settled(again);
    expect(await again.locator("#list .line:visible .said").allTextContents()).toEqual(lines);
    await found(page, "");
  });

  it("lists the stretch of time that is dragged on the overview", async () => {
    const { page, trouble } = opened;
    await page.locator("#overview").scrollIntoViewIfNeeded();
    const { x, y, width } = await page.locator("#overview").boundingBox();
    await page.mouse.move(x + 100 + (width - 100) * 0.7, y + 9);
    await page.mouse.down();
    await page.mouse.move(x + 100 + (width - 100) * 0.4, y + 9);
    await page.mouse.up();
    await page.locator("#level").selectOption("0");
    expect(await found(page, "")).toEqual([
      "deposit k1 → ok",
      "POST /deposit",
      "update [$1 = k1]api.js:7",
      "booking k1",
      "UPDATE 1",
      "200 OK",
    ]);
    expect(trouble).toEqual([]);
  });
});

it.each([
  ["store/set/a/report", "store/set/b/report.html"],
  ["store/latest/report", "store/set/b/report.html"],
  ["received/report", undefined],
])("links %s to its shrunk run only within the store", async (name, target) => {
  const { page } = await open(synthetic(5, String), name, {
    related: { store: "store", own: "set/a", shrunk: "set/b" },
  });
  const links = await page.locator("a[data-run]:visible").evaluateAll((all) => all.map(({ href }) => href));
  expect(links).toEqual(target === undefined ? [] : [pathToFileURL(join(folder, target)).href]);
});

it.each([
  ["store/set/a/report", true],
  ["store/latest/report", true],
  ["store/suites/n/1/runs/set/a/report", true],
  ["received/report", false],
])("links %s to its night only within the store", async (name, isLinked) => {
  const { page } = await open(synthetic(5, String), name, {
    campaign: { name: "suite n", path: "suites/n/1", store: "store", own: "set/a" },
  });
  const target = await page.getByText("suite n", { exact: true }).evaluate(({ href }) => href);
  expect(target).toBe(isLinked ? pathToFileURL(join(folder, "store/suites/n/1/index.html")).href : "");
});

it("finds a write as the first screen prints it, and the operations of a node", async () => {
  const { page } = await open(
    synthetic(20, (i) => `v${i}`),
    "assignments",
  );
  expect(await found(page, "v1=v1")).toHaveLength(1);
  expect(await found(page, "v1=v2")).toHaveLength(0);
  expect(await found(page, "n3")).toHaveLength(4);
});

it("shows a run whose tester died", async () => {
  const base = synthetic(50, (i) => `v${i}`);
  const { page, trouble } = await open({ ...base, result: undefined, torn: true }, "torn");
  expect(await page.locator("#verdict .mark").getAttribute("aria-label")).toBe("unfinished");
  expect(await text(page.locator("#verdict h1"))).toContain("Faultline was killed");
  expect(trouble).toEqual([]);
});

it("shows a run in which nothing happened", async () => {
  const { page, trouble } = await open({ ...synthetic(0, String), result: undefined }, "empty");
  expect(await matches(page)).toBe(0);
  expect(trouble).toEqual([]);
});
