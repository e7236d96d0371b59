/** Reads examples/gallery/findings.yaml. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";

/** The flags are words for a shell in the gallery's folder. */
export interface GalleryEntry {
  readonly system: string;
  readonly source: string;
  /** Of the server that ran. */
  readonly version: string;
  readonly broken: string;
  readonly right?: string;
  /** The further flags of a run that shows the finding. */
  readonly show: string;
  /** A part of its headline. */
  readonly title: string;
}

export function galleryIn(folder: string): { readonly [name: string]: GalleryEntry } {
  return parse(readFileSync(join(folder, "findings.yaml"), "utf8"));
}

/** The arguments of `faultline` that show the finding. */
export function showing({ system, broken, show }: GalleryEntry): string {
  return ["run", "--system", system, broken, show].filter(Boolean).join(" ");
}
