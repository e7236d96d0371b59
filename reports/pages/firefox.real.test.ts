/** The other tests of pages use Chromium. This one opens the report of a run in containers in Debian's Firefox. */
import { writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { firefox } from "playwright-core";
import { expect, it, onTestFinished } from "vitest";
import { builtins } from "../../src/registry.ts";
import { currentPage } from "../../src/reopen/pages.ts";
import { startServer } from "../../src/serve/server.ts";
import { CONTAINERS, copyOf } from "../../tests/stored/testing/copy.ts";

it("draws and searches a report in Firefox, from a file and from serve", async () => {
  const store = copyOf(CONTAINERS.store);
  const file = join(store, CONTAINERS.run, "report.html");
  writeFileSync(file, await currentPage(file, builtins));
  const { server } = await startServer({ host: "127.0.0.1", port: "0", store }, builtins);
  onTestFinished(() => void server.close());
  // This channel drives an unpatched Firefox, through WebDriver BiDi.
  const browser = await firefox.launch({ channel: "moz-firefox", executablePath: "/usr/bin/firefox-esr" });
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const errors: string[] = [];
  page.on("pageerror", (error) => errors.push(String(error)));
  const served = `http://127.0.0.1:${(server.address() as AddressInfo).port}/runs/${CONTAINERS.run}/report.html`;
  for (const address of [pathToFileURL(file).href, served]) {
    await page.goto(address);
    expect(await page.locator("h1").textContent()).toContain("No violation");
    await page.locator("#matches:not(:empty)").waitFor({ state: "attached" });
    await page.locator("#search").fill("f:write");
    await page.locator("#matches", { hasText: /[1-9]\d* events found/ }).waitFor();
    await page.locator("#list .line:visible").first().click();
    expect(await page.locator("#selection h2").textContent()).toContain("write");
    const hasInk = (canvas) =>
      canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data.some(Boolean);
    expect(await page.locator("#lanes-canvas").evaluate(hasInk)).toBe(true);
  }
  expect(errors).toEqual([]);
});
