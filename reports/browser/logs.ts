/** Hides the lines of the logs that are outside the chosen stretch. */
import type { Page } from "./dom.ts";
import { isWithin, type Stretch } from "./stretch.ts";

export function startLogs({ document }: Page, stretch: Stretch): void {
  stretch.onChange(() => {
    const { chosen } = stretch;
    for (const log of document.querySelectorAll("#logs details")) {
      const lines = [...log.querySelectorAll("[data-time]")];
      for (const line of lines) {
        const [from = 0, until = from] = (line.dataset.time ?? "").split(" ").map(Number);
        line.hidden = chosen !== undefined && !isWithin(chosen, from, until);
      }
      const count = lines.filter(({ hidden }) => !hidden).length;
      const isFiltered = count < lines.length;
      for (const note of log.querySelectorAll("summary span"))
        note.textContent = isFiltered ? `, ${count === 0 ? "none" : "some"} in this stretch` : "";
      if (isFiltered) log.open = count > 0;
    }
  });
}
