/**
 * Reports that wait for the end of a command. Rendering one takes longer than printing a verdict, and shrinking adds
 * to it afterwards. So the command line holds them back, and each is rendered once, after the answer.
 */

/** Renders and writes a report. It does not reject. */
type Render = () => Promise<void>;

/** By the path of the report. Undefined unless reports are held. */
let held: Map<string, Render> | undefined;

/** From now on, this thread's reports wait for `renderHeldReports`. */
export function holdReports(): void {
  held ??= new Map();
}

export function areReportsHeld(): boolean {
  return held !== undefined;
}

export function isHeld(file: string): boolean {
  return held?.has(file) === true;
}

/** Keeps `render` in place of an earlier one for this file. Returns false if reports are not held. */
export function hold(file: string, render: Render): boolean {
  return held?.set(file, render) !== undefined;
}

/** Renders the reports that were held, and holds no further ones. */
export async function renderHeldReports(): Promise<void> {
  const due = [...(held?.values() ?? [])];
  held = undefined;
  for (const render of due) await render();
}
