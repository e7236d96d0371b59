/** The commands, flags and names of every release keep working with the packed package. */
import { beforeAll, describe, expect, it } from "vitest";
import { CommandLine } from "../../src/cli/testing/command-line.ts";
import { namesIn, offeredBy } from "./testing/help.ts";
import { installed } from "./testing/package.ts";
import { ever, everIn, missing } from "./testing/surface.ts";

const project = installed();
let commandLine: CommandLine;
beforeAll(() => {
  commandLine = new CommandLine(project.main);
  return () => commandLine.close();
});
const call = (words: readonly string[]) => commandLine.run(words, { cwd: project.home });

describe("commands", () => {
  it.each(everIn("commands"))("%s keeps its flags", async (command, offered) => {
    const { out } = await call([...command.split(" ").slice(1), "--help", "--all"]);
    expect(out).toContain(`Usage: ${command}`);
    expect(missing(offered, offeredBy(out))).toEqual([]);
  });
});

describe("names", () => {
  it.each(everIn("names"))("of %s are all listed", async (kind, names) => {
    expect(missing(names, namesIn((await call(["list", kind])).out))).toEqual([]);
  });

  it("of suites and studies are all there", async () => {
    const [suites, studies] = [ever((each) => each.suites), ever((each) => each.studies)];
    const { err } = await call(["suite", "nothing"]);
    expect(missing(suites, err.split(/[\s,]+/))).toEqual([]);
    expect(missing(studies, namesIn((await call(["tune"])).out))).toEqual([]);
  });
});
