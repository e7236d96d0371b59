/** The only writer of the nodes' logs in a run's directory. */
import { appendFileSync } from "node:fs";
import { collecting } from "../../core/secrets/secrets.ts";
import { unlessDiskFull } from "../full-disk.ts";

/** Masks the secrets of the run. `text` has whole lines, so that no secret is split between two calls. */
export function appendLog(file: string, text: string): void {
  const known = [...collecting].filter(({ size }) => size > 0);
  const masked = (line: string): string => known.reduce((rest, secrets) => secrets.mask(rest), line);
  unlessDiskFull(() => appendFileSync(file, known.length === 0 ? text : text.replace(/[^\n]+/g, masked)));
}
