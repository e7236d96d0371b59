import { expect, it } from "vitest";
import { maelstrom } from "../../systems/maelstrom/system.ts";
import { example } from "../cli/testing/maelstrom.ts";
import { projectOf } from "../project/config.ts";
import { supportOf } from "./examine.ts";

it("asks no program of a system that starts its simulated nodes by itself", () => {
  const project = projectOf({ systems: [maelstrom({ bin: example("echo.mjs") })] });
  expect(supportOf("simulated", "maelstrom", project).lacks).toBeUndefined();
});
