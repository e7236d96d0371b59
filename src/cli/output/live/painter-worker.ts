/**
 * The thread that draws the live area. It goes on while the main thread is blocked, as by a checker or a build, and then
 * adds a clock to the text that has stopped changing.
 */
import { workerData } from "node:worker_threads";
import { rowsOf } from "./rows.ts";
import { Screen } from "./screen.ts";

const FRAME_MS = 100;
/** A command that ends sooner shows no live area. */
const DELAY_MS = 400;
const CLOCK_AFTER_SECONDS = 2;

const screen = new Screen(workerData);
let last = { text: "", since: Date.now(), writes: 0, drawn: "" };

function paint(): void {
  const { text } = screen;
  const writes = screen.get("writes");
  // Output that is still flowing would make the area flicker.
  const isQuiet = writes === last.writes;
  last = { ...last, text, writes, since: text === last.text ? last.since : Date.now() };
  if (text === "") screen.erase();
  if (text === "" || !isQuiet || screen.get("isHeld")) return;
  const seconds = Math.floor((Date.now() - last.since) / 1_000);
  const lines = `${text}${seconds < CLOCK_AFTER_SECONDS ? "" : ` (${seconds} s)`}`.split("\n");
  const rows = rowsOf(lines, screen.get("columns"), screen.get("rows") - 1);
  const drawn = rows.join("\n");
  if (drawn !== last.drawn || !screen.get("isShown")) screen.draw(rows);
  last.drawn = drawn;
}

setTimeout(() => setInterval(() => screen.exclusively(paint), FRAME_MS), DELAY_MS);
