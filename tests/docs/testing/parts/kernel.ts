/** What the simulated kernel accepts without effect. */
import {
  HARMLESS_OPTIONS,
  IGNORED_FLAGS,
  IGNORED_OPTIONS,
} from "../../../../cluster/simulator/linux/kernel/ignored.ts";
import { codes, type Parts, paragraphs, table } from "./markdown.ts";

export const kernelParts = (): Parts => ({
  ignored: paragraphs(
    table(
      ["Setting", "In the simulator"],
      [
        ...Object.entries(IGNORED_FLAGS).map(([name, effect]) => [
          name.replace(/[A-Z_]{2,}/, "`$&`"),
          effect,
        ]),
        [`${codes(Object.keys(IGNORED_OPTIONS))}, and rarer socket options`, "they can only be set and read"],
      ],
    ),
    `These options are not named, since they cannot change what a program observes: ${codes(Object.keys(HARMLESS_OPTIONS))}.`,
  ),
});
