/** Nights of a generated project. Each has a fresh checkout, with only what the workflow keeps. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { parse } from "yaml";
import { faultline } from "../../tests/testing/command-line.ts";
import type { SuiteOutcome } from "../campaign/suite/conclusion.ts";

const text = (...path: string[]): string => readFileSync(join(...path), "utf8");
const paste = (line = "", cwd: string) => faultline(line.split(" ").slice(2), cwd, undefined, { CI: "true" });

it("is clean, finds a bug, finds it again, has it accepted, and sees it fixed", async () => {
  const home = mkdtempSync(join(tmpdir(), "faultline-nights-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const repository = join(home, "repository");
  mkdirSync(repository);
  writeFileSync(
    join(repository, "package.json"),
    '{ "type": "module", "devDependencies": { "faultline": "*" } }',
  );
  await faultline(["init", "simulated"], repository);
  const right = text(repository, "system.ts").replace("duration: 30", "duration: 15, rate: 30");
  writeFileSync(join(repository, "system.ts"), right);
  const { steps } = parse(text(repository, ".github/workflows/faultline.yml")).jobs.nightly;
  const step = (part: string) => steps.find(({ uses, run }) => (uses ?? run).includes(part));
  const checkout = (name: string | number): string => {
    cpSync(repository, join(home, `${name}`), { recursive: true });
    return join(home, `${name}`);
  };

  let number = 0;
  async function night() {
    const [last, cwd] = [join(home, `${number}`), checkout(++number)];
    for (const path of step("cache/save").with.path.split("\n"))
      if (existsSync(join(last, path))) cpSync(join(last, path), join(cwd, path), { recursive: true });
    const line = step("faultline suite")
      .run.replace(/^npm exec --call "(.*)"$/, "npx $1")
      .replace(/--budget .*/, `--jobs 1 --seed ${number}0000`);
    // The shrinker never reaches this budget, so it takes the same steps on a slow machine.
    const { status, stdout, stderr } = await paste(`${line} --shrink-budget 600 --json`, cwd);
    const { directory, tracked = [] }: SuiteOutcome = JSON.parse(stdout);
    const [page, junit, markdown] = ["index.html", "junit.xml", "summary.md"].map((file) =>
      text(cwd, directory, file),
    );
    const heading = /<h1>(.*)<\/h1>/.exec(page)[1].toLowerCase();
    for (const output of [stderr.replace(" of nightly", "").toLowerCase(), markdown])
      expect(output).toContain(heading);
    for (const output of [stderr, markdown, junit, page])
      for (const { id } of tracked) expect(output).toContain(id);
    expect(junit.includes("<failure")).toBe(status === 1);
    const link = /<h2><span.*?href="(.*?)report.html"/.exec(page)?.[1];
    const calls = link && JSON.parse(text(cwd, link.replace("runs", "store"), "plan.json")).script?.length;
    return { status, heading, tracked, cwd, stderr, isShrunk: calls < 30 };
  }

  expect(await night()).toMatchObject({ status: 0, heading: expect.stringMatching(/tests? passed$/) });

  writeFileSync(join(repository, "system.ts"), right.replace("if (options.bug)", "if (!options.bug)"));
  const found = await night();
  expect(found).toMatchObject({ status: 1, heading: "1 new finding", isShrunk: true });
  const tracked = [{ id: found.tracked[0].id }];

  const again = await night();
  expect(again).toMatchObject({ status: 1, heading: "1 ongoing finding", tracked, isShrunk: true });

  const [{ accept, shrunk }] = again.tracked;
  const { name, path: patterns } = step("upload-artifact").with;
  const [path] = patterns.split("\n");
  const laptop = checkout("laptop");
  for (const { stderr } of [again, await paste(accept, laptop)])
    expect(stderr).toContain(`artifact "${name}" into ${path}/`);
  cpSync(join(again.cwd, path), join(laptop, path), { recursive: true });
  expect(await paste(`${shrunk.repeat} --shrink-budget 0`, laptop)).toMatchObject({ status: 1 });
  expect(await paste(accept, laptop)).toMatchObject({
    status: 254,
    stderr: expect.stringContaining("--reason"),
  });
  expect(await paste(accept.replace("TEXT", "known"), laptop)).toMatchObject({ status: 0 });
  cpSync(join(laptop, "faultline.accepted.yaml"), join(repository, "faultline.accepted.yaml"));
  expect(await night()).toMatchObject({ status: 0, heading: "1 accepted finding", tracked, isShrunk: true });

  writeFileSync(join(repository, "system.ts"), right);
  expect(await night()).toMatchObject({
    status: 0,
    heading: "1 passing finding: an earlier bug no longer shows",
    tracked,
  });

  // The last checkout has none of the earlier runs, and yet each link of each night opens.
  const nights = join(home, `${number}`, "store/suites/nightly");
  const links = readdirSync(nights).flatMap((name) =>
    [...text(nights, name, "index.html").matchAll(/href="([^"]+\.html)"/g)].map(([, to]) =>
      join(nights, name, to),
    ),
  );
  expect(links.filter((link) => link.endsWith("report.html")).length).toBeGreaterThanOrEqual(3);
  expect(links.filter((link) => !existsSync(link))).toEqual([]);
});
