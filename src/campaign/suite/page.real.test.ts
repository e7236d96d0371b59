/** The pages of the starter's nights in Chromium, offline. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { flawsOf } from "../../../reports/pages/testing/accessibility.ts";
import { launchBrowser } from "../../../reports/pages/testing/browser.ts";
import { faultline } from "../../../tests/compatibility/testing/command-line.ts";
import { CampaignFiles } from "../../store/campaign-files.ts";
import { renderPage } from "../output/page.ts";
import type { SuiteOutcome } from "./conclusion.ts";
import { pageOfNight } from "./page.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-night-page-"));
const ROWS = "#tests .scroll>table>tbody:not([hidden])>tr:first-child";
let browser: Browser;
let green: SuiteOutcome;
let red: SuiteOutcome;

/** Without Docker, the starter skips three tests, and the page needs room to say so. */
async function night(): Promise<SuiteOutcome> {
  const words = "suite --trials 1 --jobs 1 --shrink-budget 0 --json".split(" ");
  const { stdout } = await faultline(words, home, undefined, { DOCKER_HOST: `unix://${home}/none.sock` });
  return JSON.parse(stdout);
}

async function open(file = ""): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, offline: true });
  await page.goto(pathToFileURL(join(home, file)).href);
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
  green = await night();
  const suite = parse(readFileSync(join(home, "suite.yaml"), "utf8"));
  suite.matrices.find(({ name }) => name === "slow-reads").base.workloadOptions.consistency = "serializable";
  writeFileSync(join(home, "suite.yaml"), stringify(suite));
  red = await night();
  browser = await launchBrowser();
}, 280_000);

afterAll(async () => {
  await browser?.close();
  rmSync(home, { recursive: true });
});

it("has the verdict and ten tests on the first screen of a green night and of a red night", async () => {
  await expectFirstScreen(await open(green.page), /tests passed/);
  await expectFirstScreen(await open(red.page), /new finding/);
});

it.each([1, 2, 3, 9])("keeps ten tests there beside %i findings and thirty nights", async (count) => {
  const tracked = Array.from({ length: count }, (_, i) => ({ ...red.tracked[0], id: `F-00000${i}` }));
  const earlier = Array(29).fill({ directory: new CampaignFiles("earlier"), outcome: green });
  const summary = await pageOfNight({ ...red, tracked, findings: [] }, "", earlier);
  writeFileSync(join(home, "many.html"), renderPage(summary, String));
  await expectFirstScreen(await open("many.html"), /new finding/);
});

it("filters, sorts, opens a test and follows links by keyboard", async () => {
  const page = await open(red.page);
  const press = (name: string | RegExp) =>
    page.locator("#tests").getByRole("button", { name }).press("Enter");
  const names = async () =>
    (await page.locator(`${ROWS}>:first-child`).allInnerTexts()).map((each) => each.trim());
  expect((await names())[0]).toBe("slow-reads");
  await press("Latency");
  expect((await names())[0]).toBe("api");
  await page.getByLabel("Filter tests").pressSequentially("crashes power");
  expect(await names()).toEqual(["crashes"]);
  await page.getByLabel("Filter tests").clear();
  await press(/^Failed/);
  expect(await names()).toEqual(["slow-reads"]);
  await press("Details of slow-reads");
  expect(await page.getByText("1 of 1 run failed").isVisible()).toBe(true);
  await press(/^All/);
  expect(await flawsOf(page)).toEqual([]);
  await page.getByRole("link", { name: "previous night" }).press("Enter");
  await page.waitForURL(pathToFileURL(join(home, green.page)).href);
  await page.getByRole("link", { name: "crashes", exact: true }).press("Enter");
  await page.waitForURL(/set\/.*report\.html$/);
});

it("gives build servers the real time of each test", () => {
  const xml = readFileSync(join(home, green.directory, "junit.xml"), "utf8");
  const times = [...xml.matchAll(/<testcase [^>]*time="(.*?)"/g)].map(([, time]) => Number(time));
  expect(times).toEqual(green.cells.map(({ elapsed }) => elapsed / 1_000));
  expect(times.map((time) => time > 0)).toEqual(green.cells.map(({ state }) => state === "valid"));
});
