/** The commands, flags and names of every release keep working with the packed package. */
import { describe, expect, it } from "vitest";
import { faultline } from "./testing/command-line.ts";
import { namesIn, offeredBy } from "./testing/help.ts";
import { installed } from "./testing/package.ts";
import { ever, everIn, missing } from "./testing/surface.ts";

const project = installed();
const call = (words: readonly string[]) => faultline(words, project.home, project.main);

describe("commands", () => {
  it.each(everIn("commands"))("%s keeps its flags", async (command, offered) => {
    const { stdout } = await call([...command.split(" ").slice(1), "--help", "--all"]);
    expect(stdout).toContain(`Usage: ${command}`);
    expect(missing(offered, offeredBy(stdout))).toEqual([]);
  });
});

describe("names", () => {
  it.each(everIn("names"))("of %s are all listed", async (kind, names) => {
    expect(missing(names, namesIn((await call(["list", kind])).stdout))).toEqual([]);
  });

  it("of suites and studies are all there", async () => {
    const [suites, studies] = [ever((each) => each.suites), ever((each) => each.studies)];
    const { stderr } = await call(["suite", "nothing"]);
    expect(missing(suites, stderr.split(/[\s,]+/))).toEqual([]);
    expect(missing(studies, namesIn((await call(["tune"])).stdout))).toEqual([]);
  });
});
