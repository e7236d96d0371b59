/** The commands, flags and names of release 0.1.0 keep working. */
import { describe, expect, it } from "vitest";
import { faultline } from "./testing/command-line.ts";
import { namesIn, offeredBy } from "./testing/help.ts";
import { missing, surface } from "./testing/surface.ts";

describe("commands", () => {
  it.each(Object.entries(surface.commands))("%s keeps its flags", async (command, offered) => {
    const { stdout } = await faultline([...command.split(" ").slice(1), "--help"]);
    expect(stdout).toContain(`Usage: ${command}`);
    expect(missing(offered, offeredBy(stdout))).toEqual([]);
  });
});

describe("names", () => {
  it.each(Object.entries(surface.names))("of %s are all listed", async (kind, names) => {
    expect(missing(names, namesIn((await faultline(["list", kind])).stdout))).toEqual([]);
  });

  it("of suites and studies are all there", async () => {
    const { stderr } = await faultline(["suite", "nothing"]);
    expect(missing(surface.suites, stderr.split(/[\s,]+/))).toEqual([]);
    expect(missing(surface.studies, namesIn((await faultline(["tune"])).stdout))).toEqual([]);
  });
});
