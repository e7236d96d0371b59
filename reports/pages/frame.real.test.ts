/** What all pages share, in a real browser: their lists, folds and links, and that everybody can read them. */
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, BrowserContextOptions, FrameLocator, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { Server } from "../../src/etcd/differential/server.ts";
import { sidesOf } from "../../src/etcd/differential/sides.ts";
import { folder } from "../../src/project/testing/folder.ts";
import { builtins } from "../../src/registry.ts";
import { startServer } from "../../src/serve/server.ts";
import { CONTAINERS, copyOf } from "../../tests/stored/testing/copy.ts";
import { htmlDocument } from "../html/document.ts";
import { lasting } from "../html/format.ts";
import { card, folds, heading, mark } from "../html/frame.ts";
import { html } from "../html/html.ts";
import { list } from "../html/list.ts";
import { styleSheet } from "../html/style.ts";
import { forFrame, renderPack } from "./pack.ts";
import { flawsOf } from "./testing/accessibility.ts";
import { launchBrowser } from "./testing/browser.ts";
import { followLinks } from "./testing/links.ts";

const { home, cli } = folder();
let browser: Browser;
let origin: string;

beforeAll(async () => {
  browser = await launchBrowser();
  const store = join(home, "store");
  mkdirSync(store);
  const { server } = await startServer({ host: "127.0.0.1", port: "0", store }, builtins);
  origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return () => void server.close();
});
afterAll(() => browser?.close());

/** Opens a file of the project without a network, or a path of the server. An error on the page fails the test. */
async function open(path: string, options: BrowserContextOptions = {}): Promise<Page> {
  const isServed = path.startsWith("/");
  const page = await browser.newPage({ offline: !isServed, ...options });
  const errors: string[] = [];
  page.on("console", (message) => message.type() === "error" && errors.push(message.text()));
  page.on("pageerror", (error) => errors.push(String(error)));
  onTestFinished(async () => {
    await page.close();
    expect(errors).toEqual([]);
  });
  await page.goto(isServed ? origin + path : pathToFileURL(join(home, path)).href);
  return page;
}

async function savedCsv(page: Page, shown: Page | FrameLocator = page): Promise<string> {
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    shown.getByRole("link", { name: /CSV/ }).first().press("Enter"),
  ]);
  return readFileSync(await download.path(), "utf8");
}

describe("a list", () => {
  const outages = { "lease reads": 1.2, "=1+1": undefined, "safe reads": 0.85, watches: 11 };
  const all = Object.keys(outages);
  const tests = list({
    name: "tests",
    columns: ["Test", { title: "Outage", isNumeric: true, unit: "s" }],
    rows: Object.entries(outages).map(([name, value], i) => ({
      id: `test-${i}`,
      cells: [
        [mark(value > 1 ? "invalid" : "valid"), html`<b>${name}</b>`],
        { content: value && `about ${lasting(value * 1e9)}`, value },
      ],
      states: value > 1 ? ["Failed"] : [],
      details: list({ name: "runs", columns: ["Run"], rows: [{ cells: [`run of ${name}`] }] }),
    })),
    states: ["Slower", "Failed"],
    hasFilter: true,
    hasCsv: true,
  });
  const links = [html`<a href="#test-2">fastest</a>`, html`<a href="#method">how</a>`];
  const body = [
    heading({ tone: "invalid", headline: "2 tests failed", origin: links, command: "npx faultline suite" }),
    card(tests),
    folds([{ id: "method", title: "Method", content: "Eight runs each" }]),
  ];
  const csv =
    "\ufeffTest,Outage (s),State\r\nlease reads,1.2,Failed\r\n'=1+1,,\r\nsafe reads,0.85,\r\nwatches,11,Failed\r\n";

  beforeAll(() => {
    const page = htmlDocument({ title: "tests", style: styleSheet([]), body: html`${body}` });
    const first = forFrame(page, () => undefined);
    writeFileSync(join(home, "list.html"), page);
    writeFileSync(
      join(home, "packed.html"),
      renderPack({ subject: "tests", first, others: [], leftOut: [] }),
    );
  });

  it.each(["list.html", "packed.html"])(
    "is sorted, filtered, opened and saved by keyboard in %s",
    async (file) => {
      const page = await open(file);
      const shown = file === "list.html" ? page : page.frameLocator("iframe");
      const names = () => shown.locator("td>b:visible").allTextContents();
      const press = (name: string) => shown.getByRole("button", { name }).press("Enter");

      await press("Outage");
      expect(await names()).toEqual(["safe reads", "lease reads", "watches", "=1+1"]);
      await press("Outage");
      expect(await names()).toEqual(["watches", "lease reads", "safe reads", "=1+1"]);
      await press("Outage");
      expect(await names()).toEqual(all);

      await page.keyboard.type("/READS");
      expect(await names()).toEqual(["lease reads", "safe reads"]);
      await press("Failed 2");
      expect(await names()).toEqual(["lease reads"]);
      expect(await shown.getByRole("status").textContent()).toBe("1 of 4");

      expect(await shown.getByText("run of lease reads").isVisible()).toBe(false);
      await page.keyboard.type("j ");
      expect(await shown.getByText("run of lease reads").isVisible()).toBe(true);

      await shown.getByRole("link", { name: "fastest" }).press("Enter");
      expect(await names()).toEqual(all);
      expect(await shown.getByText("run of safe reads").isVisible()).toBe(true);
      expect(await shown.getByText("Eight runs each").isVisible()).toBe(false);
      await shown.getByRole("link", { name: "how" }).press("Enter");
      expect(await shown.getByText("Eight runs each").isVisible()).toBe(true);
      await shown.locator("summary").press("Enter");
      expect(await shown.getByText("Eight runs each").isVisible()).toBe(false);
      expect(await savedCsv(page, shown)).toBe(csv);
    },
  );

  it("opens a row by a click, below a command that can be copied", async () => {
    const page = await open("list.html", { permissions: ["clipboard-read", "clipboard-write"] });
    await page.getByText("about 11 s").click();
    expect(await page.getByText("run of watches").isVisible()).toBe(true);
    await page.getByRole("button", { name: "Copy" }).click();
    await page.getByText("Copied").waitFor();
    expect(await page.evaluate("navigator.clipboard.readText()")).toBe("npx faultline suite");
  });

  it("shows all details without a script, and can still be saved", async () => {
    const page = await open("list.html", { javaScriptEnabled: false });
    expect(await page.locator(".more:visible").count()).toBe(all.length);
    expect(await page.getByRole("searchbox").count()).toBe(0);
    expect(await savedCsv(page)).toBe(csv);
  });

  it("has no flaw, until a pale text and a wide box are planted", async () => {
    const page = await open("list.html");
    expect(await flawsOf(page)).toEqual([]);
    await page.addStyleTag({ content: "h1{color:var(--line)}section{width:500px}" });
    expect((await flawsOf(page)).join()).toMatch(/light.*color-contrast.*dark.*color-contrast.*px wide/s);
  });
});

describe("every kind of page", () => {
  const bug = "follower-reads-locally";
  const small = { nodes: 3, duration: 5, rate: 20 };
  const script = [
    { f: "write", key: "x" },
    { fault: "partition", target: "follower", as: "cut" },
    { f: "write", key: "x" },
    { f: "read", key: "x", on: "cut" },
  ];
  const stale = { nodes: 3, timeout: 1, bug, script };
  const kill = { ...small, faultSchedule: [{ at: 1, fault: "kill", target: "leaders" }] };
  const matrices = [
    { name: "reads", base: stale, seeds: 1 },
    { name: "slow reads", base: { ...stale, timeout: 2 }, seeds: 1 },
    { name: "kills", base: kill, seeds: 1 },
  ];
  const study = {
    name: "ticks",
    question: "Which?",
    base: {
      ...kill,
      faultSchedule: [...kill.faultSchedule, { at: 3, fault: "pause", target: "leaders", duration: 1 }],
    },
    metrics: ["outage"],
    goal: "outage",
    seeds: 2,
  };
  const inputs = {
    stale,
    kill,
    night: { name: "red", matrices },
    study: { ...study, vary: { "raftkv.electionTicks": [5, 15] } },
  };

  beforeAll(() => {
    for (const [name, input] of Object.entries(inputs))
      writeFileSync(join(home, `${name}.json`), JSON.stringify(input));
  });

  async function expectReadable(page: Page): Promise<void> {
    await page.evaluate(`
      for (const each of document.querySelectorAll("details")) Object.assign(each, { name: "", open: true });
      for (const each of document.querySelectorAll(".opener")) each.click();`);
    expect(await flawsOf(page)).toEqual([]);
  }

  it.each([
    ["pass", "run --plan kill.json --seed 1 --store other"],
    ["failure", "run --plan stale.json --seed 1"],
    ["comparison", "compare other/latest store/latest"],
    ["futures", "futures --budget 1s"],
    ["check", "check store/latest/history.jsonl --workload register"],
    ["compat", "compat raftkv raftkv --trials 1 --duration 0.2s"],
    ["night", "suite night.json --seed 1 --jobs 1"],
    ["study", "tune study.json --seed 1 --jobs 1"],
    [
      "hunt",
      `hunt --bug ${bug} --workload register --faults partition --seed 1 --trials 2 --jobs 1 --shrink-budget 0`,
    ],
    ["sweep", "sweep --plan stale.json --trials 1 --shrink-budget 0 --jobs 1 --store other"],
    ["exploration", "explore --budget 2s --jobs 1 --store other"],
    ["zoo", `zoo ${bug} --trials 1 --control 0 --set duration=5 --budget 2s --shrink-budget 0 --jobs 1`],
  ])("is readable in light and dark mode, and on a phone: %s", async (name, line) => {
    const { status, stderr } = await cli(`${line} --page ${name}.html`);
    expect(status, stderr).toBeLessThanOrEqual(2);
    await expectReadable(await open(`${name}.html`));
  });

  it("is readable in light and dark mode, and on a phone: preflight", async () => {
    const server = await Server.start(sidesOf(["raftkv", "raftkv"], {})[0]);
    onTestFinished(() => server.stop());
    const { status, stderr } = await cli(
      `preflight --endpoints ${server.host}:2379 --read-only --page preflight.html`,
    );
    expect(status, stderr).toBeLessThanOrEqual(2);
    await expectReadable(await open("preflight.html"));
  });

  it("is readable in light and dark mode, and on a phone: a run in containers", async () => {
    cpSync(copyOf(CONTAINERS.store), join(home, "store"), { recursive: true });
    const page = await open(`/runs/${CONTAINERS.run}/report.html`);
    await page.locator("#matches:not(:empty)").waitFor({ state: "attached" });
    await expectReadable(page);
  });

  it.each(["/", `/runs/${CONTAINERS.run}/`, "/findings/", "/runs/", "/hunts/", "/suites/", "/tunings/"])(
    "is readable in serve: %s",
    async (path) => expectReadable(await open(path)),
  );

  const served = (shelf: string): string => `/${shelf}/${readdirSync(join(home, "store", shelf))[0]}/`;

  it.each(["a file", "serve"])("leads from a night's failed tests to the report, in %s", async (where) => {
    const page = await open(where === "serve" ? served("suites/red") : "night.html");
    const rows = page.locator(".opener:visible");
    expect(await rows.count()).toBe(3);
    await page.getByRole("button", { name: "Failed 2" }).press("Enter");
    expect(await rows.count()).toBe(2);
    await page.locator(".finding h2 a").press("Enter");
    await page.waitForURL(/report\.html/);
    expect(await page.locator("h1").textContent()).toContain("Stale read");
  });

  const campaigns = [
    ["suite red", "suites/red"],
    ["study ticks", "tunings/ticks"],
    ["hunt raftkv", "hunts/raftkv"],
  ];

  it.each(campaigns)(
    "has no dead link in the files of the %s, nor when they are packed",
    async (name, shelf) => {
      const page = await open(`store${served(shelf)}index.html`);
      const start = page.url();
      const stored = await followLinks(page);
      const reports = [...stored.pages].filter(([address]) => address.endsWith("report.html"));
      expect(reports.length).toBeGreaterThan(0);
      expect(reports.map(([, { links }]) => links.get(name))).toEqual(reports.map(() => start));

      await cli(`report store/${shelf} --page sent.html`);
      const packed = await followLinks(await open("sent.html"));
      expect([stored.dead, packed.dead]).toEqual([[], []]);
      const titles = ({ pages }) => new Set(pages.values().map(({ title }) => title));
      expect(titles(packed)).toEqual(titles(stored));
    },
  );

  it("has no dead link in serve, where each run names its campaign and leads back to it", async () => {
    const { pages, dead } = await followLinks(await open("/"));
    expect(dead).toEqual([]);
    expect([...pages.keys()]).toContainEqual(expect.stringContaining("/compare?"));
    for (const [name] of campaigns) {
      const runs = [...pages].filter(
        ([address, { links }]) => /-seed[\d-]+\/$/.test(address) && links.has(name),
      );
      expect(runs.length, name).toBeGreaterThan(0);
      for (const [address, { links }] of runs) {
        const back = pages.get(`${address}report.html`).links.get(name);
        expect(pages.get(back).title).toBe(pages.get(links.get(name)).title);
      }
    }
    const titles = [...pages.values()].map(({ title }) => title).join("\n");
    for (const part of ["slow reads, seed", "electionTicks=15, seed"]) expect(titles).toContain(part);
  });

  it("saves the figures of a study from serve", async () => {
    expect(await savedCsv(await open(served("tunings/ticks")))).toMatch(/outage/i);
  });
});
