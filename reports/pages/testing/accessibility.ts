/** Checks that everybody can read a page. */
import axe from "axe-core";
import type { Frame, Page } from "playwright-core";
import { settled } from "./browser.ts";

const VIEWS = [
  ["light", 1280],
  ["dark", 400],
] as const;

/** Returns the serious violations that axe-core finds in light and dark mode, and says if the page is wider than its window. */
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
  }
  await page.emulateMedia({ colorScheme: "light" });
  if (viewport !== null) await page.setViewportSize(viewport);
  return flaws;
}
