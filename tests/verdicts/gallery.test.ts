/** The gallery's page says what its bench runs. */
import { expect, it } from "vitest";
import { read } from "../docs/testing/pages.ts";
import { galleryIn, showing } from "./testing/gallery.ts";

const page = read("examples/gallery/README.md");

it.each(Object.entries(galleryIn("examples/gallery")))(
  "%s has its command, source and version",
  (_, entry) => {
    for (const part of [`npx faultline ${showing(entry)}\n`, entry.source, entry.version])
      expect(page).toContain(part);
    if (entry.system.startsWith("./"))
      expect(read(`examples/gallery/${entry.system}`).trimEnd().split("\n").length).toBeLessThanOrEqual(50);
  },
);
