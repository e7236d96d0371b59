/** The report's script, which runs in the reader's browser once the page has been read. */
import { listenToTabs, showRelated } from "./controls.ts";
import type { Page } from "./dom.ts";
import { startViewer } from "./viewer/viewer.ts";

declare const window: Page;

listenToTabs(window);
showRelated(window);
void startViewer(window);
