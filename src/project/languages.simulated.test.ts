/** The guide to Go, Python and Java: `init go`, and examples/languages. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { blocks, read } from "../../tests/docs/testing/pages.ts";
import { starterFiles } from "../init/starter.ts";
import { folder } from "./testing/folder.ts";
import { EXAMPLES } from "./testing/languages.ts";

const guide = read("docs/guides/languages.md");
const words = (text: string): string => text.replace(/^[ !]*\d+ +(?:sell)?/gm, "").replace(/ +/g, " ");

const commandOf = (block: RegExp): string =>
  String(blocks(guide, block)[0]?.body.trim().split("npx faultline ")[1]);

describe("Go", () => {
  const project = folder(EXAMPLES.go.folder);

  it("retries a transaction that etcd has applied, at the lines shown", async () => {
    project.link();
    writeFileSync(
      join(project.home, "faultline.config.ts"),
      String(starterFiles("go").get("faultline.config.ts")),
    );
    expect((await project.cli("doctor")).stdout).not.toMatch(/yes +tickets/);
    EXAMPLES.go.build(project.home);
    const found = await project.cli(`${commandOf(/^sh go$/)} --jobs 1 --budget 1h --verbose`);
    expect(found).toMatchObject({ status: 1 });
    for (const line of words(String(blocks(guide, /^text go$/)[0]?.body)).split("\n"))
      expect(words(found.stdout)).toContain(line.trim());
    const repeat = /repeat: npx faultline (.*)/.exec(found.stdout)?.[1];
    const fixed = await project.cli(`${repeat} --set bug=false`);
    expect(fixed.status, `${repeat}\n${fixed.stderr}`).toBe(0);
  });
});

describe.each([
  ["python", /^sh python$/, "INCRBY visits 1"],
  ["java", /^sh java$/, "ERROR 1213"],
] as const)("%s", (language, block, message) => {
  const project = folder(EXAMPLES[language].folder);

  it("is valid under faults at its calls, which are decoded", async () => {
    project.link();
    EXAMPLES[language].build(project.home);
    expect(await project.cli(commandOf(block))).toMatchObject({ status: 0 });
    for (const text of ["POST /sell", "update tickets set sold = 1", "SELECT 1 (sold = 1)", message])
      expect(project.latest("messages.jsonl")).toContain(text);
  });
});
