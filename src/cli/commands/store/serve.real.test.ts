/** `faultline serve` as a person meets it: the built command line, and a real browser. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { flawsOf } from "../../../../reports/pages/testing/accessibility.ts";
import { launchBrowser } from "../../../../reports/pages/testing/browser.ts";

const main = fileURLToPath(new URL("../../../../dist/src/cli/main.js", import.meta.url));
const home = mkdtempSync(join(tmpdir(), "faultline-serve-"));
const env = { ...process.env, NO_COLOR: "1" };
const faultline = (...words: string[]) =>
  spawnSync(process.execPath, [main, ...words], { cwd: home, env, encoding: "utf8" });

let server: ChildProcess;
let base: string;
let browser: Browser;
let page: Page;
const trouble: string[] = [];

beforeAll(async () => {
  const planted = ["--bug", "quorum-half", "-n", "4", "-f", "partition", "--shrink-budget", "0"];
  expect(faultline("run", "-d", "15s", "-s", "5", ...planted).status).toBe(1);
  expect(faultline("run", "-w", "set", "-f", "none", "-d", "3s", "-s", "3").status).toBe(0);
  server = spawn(process.execPath, [main, "serve", "--port", "0"], { cwd: home, env });
  const [line] = (await once(server.stdout as NodeJS.ReadableStream, "data")) as [Buffer];
  base = /^http:\S+/.exec(String(line))?.[0] as string;
  browser = await launchBrowser();
  page = await browser.newPage();
  page.on("console", (message) => {
    if (message.type() === "error" || message.type() === "warning") trouble.push(message.text());
  });
  page.on("pageerror", (error) => trouble.push(String(error)));
});
afterAll(async () => {
  await browser?.close();
  server?.kill("SIGKILL");
  rmSync(home, { recursive: true, force: true });
});

describe("the pages", () => {
  it("lead by keys alone from a word to the run that has it, and to its report", async () => {
    await page.goto(base);
    expect(await page.locator("[aria-label=runs] tbody tr").count()).toBe(2);
    await page.keyboard.press("/");
    await page.keyboard.type("quorum-half");
    await page.keyboard.press("Enter");
    await page.waitForURL(/text=quorum-half/);
    expect(await page.locator("tbody tr").count()).toBe(1);
    await page.keyboard.press("j");
    await page.keyboard.press("Enter");
    await page.waitForURL(/runs\/register/);
    expect(await page.locator("header .mark").getAttribute("aria-label")).toBe("invalid");
    await page.getByText("Open the report").click();
    await page.waitForURL(/report\.html/);
    // Its script runs, and has no origin to ask anybody from.
    await page.locator("#matches:not(:empty)").waitFor();
    await page.locator(".steps li").first().click();
    await page.locator("#list [aria-selected=true]").waitFor();
    expect(await page.evaluate("self.origin")).toBe("null");
    expect(trouble).toEqual([]);
  });

  it("repeat a run, and show how it ends", async () => {
    await page.goto(`${base}?workload=set`);
    await page.locator("tbody a.item").click();
    await page.getByRole("button", { name: "Replay and compare" }).click();
    await page.waitForURL(/replays\/1/);
    await page.getByText("IDENTICAL", { exact: true }).waitFor({ timeout: 120_000 });
    await page.getByText("Back to the run").click();
    expect(await page.locator("main").textContent()).toContain("Replay 1: identical");
    expect(trouble).toEqual([]);
  });

  it("hold off a page of another site", async () => {
    const file = join(home, "evil.html");
    const address = (await page.locator("form").getAttribute("action")) as string;
    writeFileSync(file, `<form method="post" action="${new URL(address, base)}"><button>Win</button></form>`);
    await page.goto(`file://${file}`);
    const [answer] = await Promise.all([
      page.waitForResponse((response) => response.request().method() === "POST"),
      page.locator("button").click(),
    ]);
    expect(answer.status()).toBe(403);
    await expect.poll(() => trouble.join()).toContain("403");
  });
});

it("opens with the latest night once there is one, and everybody can read its pages", async () => {
  trouble.length = 0;
  await page.goto(base);
  expect(await flawsOf(page)).toEqual([]);
  for (const project of [
    "0.7.0/projects/nights",
    "0.4.0/projects/kiosk",
    "0.6.0/projects/kv",
    "0.5.0/projects/kv",
  ]) {
    const stored = new URL(`../../../../tests/stored/testdata/${project}/store`, import.meta.url);
    cpSync(stored, join(home, "store"), { recursive: true, filter: (path) => !path.endsWith("latest") });
  }
  await page.reload();
  expect(await page.locator(".crumbs").textContent()).toMatch(/nightly.*2027/);
  const follow = async (name: string | RegExp): Promise<void> => {
    await Promise.all([page.waitForEvent("load"), page.getByRole("link", { name }).first().press("Enter")]);
    expect(await flawsOf(page), String(name)).toEqual([]);
  };
  for (const name of ["regressions", /^Nights/, "What fails", /^Findings/, /^Comparisons/, /^Hunts/, /^Runs/])
    await follow(name);

  await follow(/^Seed/);
  const seeds = (await page.locator("[data-title=Seed]").allTextContents()).map(Number);
  expect(seeds).toEqual(seeds.toSorted((a, b) => a - b));
  for (const name of [/^set$/, "plan.json", /^Studies/, /^2027/]) await follow(name);
  // A study is shown in a sandbox, which must allow this.
  await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: "CSV" }).first().click()]);
  expect(trouble).toEqual([]);
});

it("says what is wrong with a port, and ends by a signal", async () => {
  const { port } = new URL(base);
  expect(faultline("serve", "--port", port)).toMatchObject({
    status: 254,
    stderr: expect.stringMatching(/^faultline: cannot listen on 127\.0\.0\.1:\d+ \(EADDRINUSE\)/),
  });
  expect(faultline("serve", "--port", "70000").stderr).toMatch(/--port: 70000 is not a port/);
  server.kill("SIGINT");
  expect(await once(server, "exit")).toEqual([130, null]);
});
