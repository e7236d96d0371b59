/** The report's script, which runs in the reader's browser once the page has been read. */
import { listenToCopy, listenToFolds, showRelated } from "./controls.ts";
import type { Page } from "./dom.ts";
import { startLogs } from "./logs.ts";
import { startMessages } from "./messages.ts";
import { startStretch } from "./stretch.ts";
import { startTimeline } from "./timeline/timeline.ts";

declare const window: Page;

listenToCopy(window);
listenToFolds(window);
showRelated(window);
const stretch = startStretch(window);
startLogs(window, stretch);
void startTimeline(window, stretch);
void startMessages(window, stretch);
