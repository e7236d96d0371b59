/** Checks that everybody can read a page. */
import axe from "axe-core";
import type { Frame, Page } from "playwright-core";
import { settled } from "./browser.ts";

const VIEWS = [
  ["light", 1280],
  ["dark", 400],
] as const;

const CUT_TABLES = `[...document.querySelectorAll(".scroll:has(>table)")]
  .filter((box) => box.checkVisibility() && box.scrollWidth > box.clientWidth + 1)
  .map((box) => box.textContent.slice(0, 80))`;

/** Returns the serious violations that axe-core finds in light and dark mode, and says if the page or a table is too wide. */
export async function flawsOf(page: Page, frame: Frame = page.mainFrame()): Promise<string[]> {
  const viewport = page.viewportSize();
  const flaws: string[] = [];
  await frame.evaluate(axe.source);
  for (const [colorScheme, width] of VIEWS) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 800 });
    await settled(page);
    const violations = await frame.evaluate<axe.Result[]>(
      "axe.run({ resultTypes: ['violations'], iframes: false }).then(({ violations }) => violations)",
    );
    for (const { id, impact, nodes } of violations)
      if (impact === "serious" || impact === "critical")
        flaws.push(`${colorScheme}, ${width} px: ${id} at ${nodes[0]?.html} ${nodes[0]?.failureSummary}`);
    const needed = await frame.evaluate<number>("document.documentElement.scrollWidth");
    if (needed > width) flaws.push(`${colorScheme}, ${width} px: the page is ${needed} px wide`);
    for (const text of await frame.evaluate<string[]>(CUT_TABLES))
      flaws.push(`${colorScheme}, ${width} px: a table is cut off: ${text}`);
  }
  await page.emulateMedia({ colorScheme: "light" });
  if (viewport !== null) await page.setViewportSize(viewport);
  return flaws;
}
