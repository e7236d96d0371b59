/** The pages of the starter's nights in Chromium, offline. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { flawsOf } from "../../../reports/pages/testing/accessibility.ts";
import { launchBrowser } from "../../../reports/pages/testing/browser.ts";
import { faultline } from "../../../tests/testing/command-line.ts";
import { CampaignFiles } from "../../store/campaign-files.ts";
import { renderPage } from "../output/page.ts";
import type { SuiteOutcome } from "./conclusion.ts";
import { pageOfNight } from "./page.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-night-page-"));
const ROWS = "#tests .scroll>table>tbody:not([hidden])>tr:first-child";
let browser: Browser;
const GREEN_PAGE = "earlier/index.html";
let green: SuiteOutcome;
let red: SuiteOutcome;

/** Without Docker, the starter skips three tests, and the page needs room to say so. */
async function night(): Promise<SuiteOutcome> {
  const words = "suite --trials 1 --jobs 1 --shrink-budget 0 --json".split(" ");
  const { stdout } = await faultline(words, home, undefined, { DOCKER_HOST: `unix://${home}/none.sock` });
  return JSON.parse(stdout);
}

/** The starter's tests with short loads, of which "slow-reads" has stale reads. */
function shortened(file: string): string {
  const suite = parse(file);
  for (const matrix of suite.matrices) {
    const { rate = 20 } = matrix.base ?? {};
    matrix.base = {
      ...matrix.base,
      duration: 4,
      rate: Math.min(rate, 50),
      faultInterval: 0.5,
      faultDuration: 0.5,
    };
    // A hunt chooses its own loads, which may be long.
    delete matrix.hunt;
  }
  suite.matrices.find(({ name }) => name === "slow-reads").base.workloadOptions.consistency = "serializable";
  return stringify(suite);
}

/** Writes the page of a night that follows so many green nights. */
async function writePage(file: string, outcome: SuiteOutcome, nights: number): Promise<string> {
  const earlier = Array(nights).fill({ directory: new CampaignFiles("earlier"), outcome: green });
  writeFileSync(join(home, file), renderPage(await pageOfNight(outcome, "", earlier), String));
  return file;
}

async function open(file = ""): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, offline: true });
  await page.goto(pathToFileURL(resolve(home, file)).href);
  return page;
}

async function expectFirstScreen(page: Page, headline: RegExp): Promise<void> {
  expect(await page.locator("h1").textContent()).toMatch(headline);
  const { y, height } = await page.locator(ROWS).nth(9).boundingBox();
  expect(y + height).toBeLessThanOrEqual(800);
}

beforeAll(async () => {
  writeFileSync(join(home, "package.json"), '{ "type": "module", "devDependencies": { "faultline": "*" } }');
  await faultline(["init", "cluster"], home);
  const file = join(home, "suite.yaml");
  writeFileSync(file, shortened(readFileSync(file, "utf8")));
  red = await night();
  // The green night is the same night, as if every test that ran had passed.
  const cells = red.cells.map((cell) =>
    cell.impossible ? cell : ({ ...cell, state: "valid", valid: 1, invalid: 0, unknown: 0 } as const),
  );
  green = { ...red, state: "valid", cells, tracked: [], findings: [], declarations: [], unsaved: undefined };
  mkdirSync(join(home, "earlier"));
  await writePage(GREEN_PAGE, green, 0);
  browser = await launchBrowser();
}, 280_000);

afterAll(async () => {
  await browser?.close();
  rmSync(home, { recursive: true });
});

it("has the verdict and ten tests on the first screen of a green night and of a red night", async () => {
  await expectFirstScreen(await open(GREEN_PAGE), /tests passed/);
  await expectFirstScreen(await open(red.page), /new finding/);
});

it.each([1, 2, 3, 9])("keeps ten tests there beside %i findings and thirty nights", async (count) => {
  const tracked = Array.from({ length: count }, (_, i) => ({ ...red.tracked[0], id: `F-00000${i}` }));
  await writePage("many.html", { ...red, tracked, findings: [] }, 29);
  await expectFirstScreen(await open("many.html"), /new finding/);
});

it("filters, sorts, opens a test and follows links by keyboard", async () => {
  const page = await open(await writePage("second.html", red, 1));
  const press = (name: string | RegExp) =>
    page.locator("#tests").getByRole("button", { name }).press("Enter");
  const names = async () =>
    (await page.locator(`${ROWS}>:first-child`).allInnerTexts()).map((each) => each.trim());
  expect((await names())[0]).toBe("slow-reads");
  await press("Median latency");
  const latencyOf = ({ figures }) => figures?.medians.latency ?? Number.MAX_VALUE;
  const [fastest] = red.cells.toSorted((a, b) => latencyOf(a) - latencyOf(b));
  expect((await names())[0]).toContain(fastest.id);
  await page.getByLabel("Filter tests").pressSequentially("crashes set");
  expect(await names()).toEqual([expect.stringMatching(/^crashes/)]);
  await page.getByLabel("Filter tests").clear();
  await press(/^Failed/);
  expect(await names()).toEqual(["slow-reads"]);
  await press("Details of slow-reads");
  expect(await page.getByText("1 of 1 run failed").isVisible()).toBe(true);
  await press(/^All/);
  expect(await flawsOf(page)).toEqual([]);
  await page.getByRole("link", { name: "previous night" }).press("Enter");
  await page.waitForURL(pathToFileURL(join(home, GREEN_PAGE)).href);
  await page.goto(pathToFileURL(resolve(home, red.page)).href);
  await page.getByRole("link", { name: "crashes", exact: true }).press("Enter");
  await page.waitForURL(/set\/.*report\.html$/);
});

it("gives build servers the real time of each test", () => {
  const xml = readFileSync(resolve(home, red.directory, "junit.xml"), "utf8");
  const times = [...xml.matchAll(/<testcase [^>]*time="(.*?)"/g)].map(([, time]) => Number(time));
  expect(times).toEqual(red.cells.map(({ elapsed }) => elapsed / 1_000));
  expect(times.map((time) => time > 0)).toEqual(red.cells.map(({ state }) => state !== "impossible"));
});
