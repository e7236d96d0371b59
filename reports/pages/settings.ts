/** The settings in which a run differs from the defaults. They are often the cause of what the report shows. */
import { type Html, html, shown } from "../html/html.ts";
import type { Origin, Setting } from "./origin.ts";

/** How many settings a first screen shows. The panel of the plan has all of them. */
const MOST_SETTINGS = 8;
const LONGEST_VALUE = 60;

export function settingsLine({ settings = [] }: Origin, most = MOST_SETTINGS): Html | undefined {
  if (settings.length === 0) return undefined;
  const rest = settings.length - most;
  const more = rest > 0 ? html`<a href="#plan">${rest} more</a>` : undefined;
  return html`<p class="changed"><span>Non-default settings:</span> ${settings.slice(0, most).map(settingOf)}${more}</p>`;
}

/** The whole text is what `--set` takes, but only the name and the value stand out. */
function settingOf({ path, value, isMinor }: Setting): Html {
  const name = path.lastIndexOf(".") + 1;
  return html`<code class="${isMinor ? "minor" : "major"}">${shown(path.slice(0, name), LONGEST_VALUE)}<b>${shown(path.slice(name), LONGEST_VALUE)}=${shown(value === "" ? '""' : value, LONGEST_VALUE)}</b></code> `;
}
