/** The other tests of pages use Chromium. This one opens the report of a run in containers in Debian's Firefox. */
import { writeFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { builtins } from "../../src/registry.ts";
import { currentPage } from "../../src/reopen/pages.ts";
import { startServer } from "../../src/serve/server.ts";
import { CONTAINERS, copyOf } from "../../tests/stored/testing/copy.ts";
import { firefoxTab } from "./testing/firefox.ts";

it("draws and searches a report in Firefox, from a file and from serve", async () => {
  const store = copyOf(CONTAINERS.store);
  const file = join(store, CONTAINERS.run, "report.html");
  writeFileSync(file, await currentPage(file, builtins));
  const { server } = await startServer({ host: "127.0.0.1", port: "0", store }, builtins);
  onTestFinished(() => void server.close());
  const tab = await firefoxTab();
  const textOf = (selector: string) =>
    expect.poll(() => tab.evaluate(`document.querySelector("${selector}")?.textContent`), {
      timeout: 30_000,
    });
  const served = `http://127.0.0.1:${(server.address() as AddressInfo).port}/runs/${CONTAINERS.run}/report.html`;
  for (const address of [pathToFileURL(file).href, served]) {
    await tab.goto(address);
    await textOf("h1").toContain("No violation");
    await textOf("#matches").toContain("events");
    await tab.evaluate(`Object.assign(document.getElementById("search"), { value: "f:write" })
      .dispatchEvent(new Event("input", { bubbles: true }))`);
    await textOf("#matches").toMatch(/^[1-9]\d* events found/);
    await textOf("#list .line:not([hidden])").toContain("write");
    const hasInk = `document.getElementById("lanes-canvas").getContext("2d").getImageData(0, 0, 500, 200).data.some(Boolean)`;
    expect(await tab.evaluate(hasInk)).toBe(true);
  }
  expect(tab.errors).toEqual([]);
});
