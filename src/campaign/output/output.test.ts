import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { textOf } from "../../../reports/html/html.ts";
import { builtins } from "../../registry.ts";
import { Gate } from "../../run/gate/gate.ts";
import { conduct, type Engine } from "../engine.ts";
import { search } from "../recheck/search.ts";
import type { Session } from "../session.ts";
import { publish } from "./files.ts";
import { renderJUnit } from "./junit.ts";
import { renderMarkdown } from "./markdown.ts";
import { renderPage } from "./page.ts";
import { errorSection, type Shown, type Summary, span } from "./summary.ts";
import { plain } from "./table.ts";
import { terminalLines } from "./terminal.ts";

const summaryOf = ({ rolls }: { rolls: number[] }): Summary => ({
  title: "rolling a die",
  subject: "die",
  verdict: rolls.includes(7) ? "invalid" : "valid",
  headline: `the highest roll is ${Math.max(...rolls)}`,
  facts: [`${rolls.length} rolls`],
  sections: [{ title: "Rolls", from: "terminal", columns: ["Roll"], rows: rolls.map((roll) => [roll]) }],
  scope: undefined,
});
const terminal = (summary: Summary): string =>
  terminalLines(summary, { isVerbose: true, isRemote: false }).map(plain).join("\n");

it("gives a new kind of campaign its page, JUnit file and summary", async () => {
  const store = mkdtempSync(join(tmpdir(), "faultline-output-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const session: Session = {
    project: builtins,
    gate: new Gate(builtins),
    store,
    search,
    notify: () => {},
  };
  const [due, rolls] = [[3, 7], []] as number[][];
  const dice = {
    plans: [],
    tally: { done: 0, planned: 2, invalid: 0, broken: 0 },
    next: ({ record }: Engine<number>) => (due.length > 0 ? Promise.resolve(record(due.shift())) : undefined),
    absorb: (roll: number) => void rolls.push(roll),
    conclude: () =>
      publish({ folder: "dice", file: "summary.json", schema: z.any() }, { rolls }, session, summaryOf),
  };
  const outcome = await conduct(dice, session);
  const directory = dirname(outcome.page);
  const read = (file: string): string => readFileSync(join(directory, file), "utf8");
  expect(dirname(directory)).toBe(join(store, "dice", "die"));
  expect(readdirSync(directory)).toEqual(["index.html", "junit.xml", "summary.json", "summary.md"]);
  expect(JSON.parse(read("summary.json"))).toEqual(outcome);
  expect(read("index.html")).toMatch(/<h1>The highest roll is 7<\/h1>.*Invalid.*2 rolls.*>3<.*>7</s);
  expect(read("junit.xml")).toContain('<failure message="the highest roll is 7">');
  expect(read("summary.md")).toMatch(
    /^## INVALID · Rolling a die: the highest roll is 7\n.*2 rolls.*\| 3 \|\n\| 7 \|/s,
  );
  expect(terminal(summaryOf(outcome))).toMatch(
    /^Rolls.*3.*7.*\n2 rolls\n\nINVALID {2}The highest roll is 7$/s,
  );
});

const finding: Shown = {
  id: "F-123456",
  state: "new",
  signature: "set: lost element",
  headline: "Lost element: 4 was added, and never read",
  needs: "a restart",
  conditions: { needed: "a restart", needless: "", untested: "" },
  isProven: true,
  patterns: [],
  fails: true,
  accept: "npx faultline accept F-123456",
  seen: { first: "2030-01-01", last: "2030-01-01", campaigns: 1, trials: 2 },
  trials: 2,
  workloads: ["set"],
  stored: { directory: "run", report: "run/report.html", repeat: "npx faultline run -s 1" },
};
const found: Summary = { ...summaryOf({ rolls: [7] }), findings: [finding] };

it.each([
  ["a terminal", terminal(found)],
  ["Markdown", renderMarkdown(found)],
  ["JUnit", renderJUnit(found)],
  ["a page", textOf(renderPage(found, String))],
])("says the same of a finding in %s", (_, text) => {
  const { id, headline, accept, stored } = finding;
  for (const words of [id, headline, "2 runs in set", "a restart", stored?.repeat, accept])
    expect(text).toContain(words);
});

it("keeps the signature of a finding in JUnit and with --verbose", () => {
  for (const text of [renderJUnit(found), terminal(found)]) expect(text).toContain(finding.signature);
});

it("has a finding's script ready to paste, and one command in a terminal", () => {
  const script = ["nodes: 3", "script:", '  - { f: read, key: "```" }'];
  const summary = { ...found, findings: [{ ...finding, script, repro: "npx faultline repro F-123456" }] };
  expect(renderMarkdown(summary)).toContain(["````yaml", ...script, "````"].join("\n"));
  const text = terminalLines(summary, { isVerbose: false, isRemote: false }).map(plain).join("\n");
  expect(text).toMatch(/F-\w+ {2}new.*\n {4}- \{ f: read/);
  expect(terminal(summary)).toContain(script.join("\n    "));
  expect(text.match(/npx faultline \w+/g)).toEqual(["npx faultline repro"]);
});

it("fails one test for a finding, and none for a verdict that exits with 0", () => {
  expect(renderJUnit(found).match(/<failure/g)).toHaveLength(1);
  expect(renderJUnit(found)).toMatch(/name="F-[^"]*"><failure/);
  const undecided: Summary = { ...summaryOf({ rolls: [1] }), verdict: "unknown" };
  expect(renderJUnit(undecided)).toContain("<error");
  expect(renderJUnit({ ...undecided, exitCode: 0 })).not.toMatch(/<error|<failure/);
});

it.each([
  ["unknown", "<error"],
  ["broken", "<error"],
  ["invalid", "<failure"],
] as const)("does not hide the verdict %s behind test cases that pass", (verdict, element) => {
  const tests = [["rolls", [{ name: "1" }, { name: "2", element: "skipped" }]]] as const;
  const summary: Summary = { ...summaryOf({ rolls: [1] }), tests };
  expect(renderJUnit(summary).match(/<testcase/g)).toHaveLength(2);
  expect(renderJUnit({ ...summary, verdict })).toContain(element);
  expect(renderMarkdown({ ...summary, verdict, label: "" })).toContain(`## ${verdict.toUpperCase()} `);
});

it("keeps entities and emphasis literal in Markdown", () => {
  const facts = ["&lt; ~a~", span("code", "&lt; *a*")];
  expect(renderMarkdown({ ...found, facts })).toContain(
    "* \\&lt; \\~a\\~\n* <code>&amp;lt; &#42;a&#42;</code>",
  );
});

it("takes no text for markup", () => {
  const text = "<script>|\n";
  const cells = [text, span("code", text), span("strong", text), { text, detail: text, path: text }];
  const hostile: Summary = {
    ...found,
    ...{ title: text, subject: text, headline: text, facts: cells },
    findings: [{ ...finding, headline: text, notes: [text] }],
    sections: [
      { title: text, from: "terminal", columns: cells.map(() => text), rows: [cells], notes: cells },
    ],
  };
  for (const output of [renderPage(hostile, String), renderJUnit(hostile), renderMarkdown(hostile)])
    expect(output).not.toMatch(/(?<!\\)<script(?! nonce)/);
  const rows = renderMarkdown(hostile).match(/^\|.*script.*/gm) ?? [];
  expect(rows.map((row) => row.match(/(?<!\\)\|/g)?.length)).toEqual([5, 5, 5]);
});

const many = <T>(make: (i: number) => T): T[] => Array.from({ length: 30 }, (_, i) => make(i));
const briefly = (summary: Summary): string[] =>
  terminalLines(summary, { isVerbose: false, isRemote: false }).map(plain);

it("explains the first failing findings, names the others, and ends with the verdict", () => {
  const script = many((i) => `- step ${i}`);
  const findings = many((i) => ({ ...finding, id: `F-${i}`, fails: i >= 20, script }));
  const summary = { ...found, findings, sections: [] };
  const text = briefly(summary).join("\n");
  expect(text.match(/^F-\d+/gm).map((id) => Number(id.slice(2)))).toEqual([
    0, 1, 2, 3, 4, 23, 24, 25, 26, 27, 28, 29, 20, 21, 22,
  ]);
  expect(text).toMatch(/and 15 more findings.*F-20 .*step 29\n.*left out.*Report .*\n\nINVALID/s);
  expect(text.match(/step 29/g)).toHaveLength(3);
  expect(terminal(summary).match(/step 0/g)).toHaveLength(10);
});

it("always prints what weakens a finding", () => {
  const findings = many((i) => ({ ...finding, id: `F-${i}`, caveat: `caveat ${i}.` }));
  const text = briefly({ ...found, findings, sections: [] }).join("\n");
  for (const { caveat } of findings) expect(text).toContain(caveat);
});

it("shortens a long account by its least important steps", () => {
  const explanation = ["! fault", ...many((i) => `step ${i}.`), "✗ wrong"];
  const findings = [{ ...finding, fails: true, explanation, lesserSteps: many((i) => 30 - i) }];
  const summary = { ...found, findings, sections: [] };
  expect(briefly(summary).join("\n")).toMatch(
    /! fault\n +step 21\..*step 29\.\n +✗ wrong\n +\(21 steps are left out/s,
  );
  expect(terminal(summary)).toContain("step 0.");
});

it("says after the verdict what was not tried, however many errors there are", () => {
  const notTried = [{ what: "kill", why: "no time", remedy: "Wait." }];
  const scope = { checked: [], notCompared: [], notTried };
  const lines = briefly({ ...found, findings: [], facts: [], scope, sections: [errorSection(many(String))] });
  expect(lines.length).toBeLessThan(10);
  expect(lines.slice(-2)).toEqual([expect.stringMatching(/^INVALID/), "  Not tested  kill (no time). Wait."]);
});

it("cuts a long message before its remedy", () => {
  const long = "word ".repeat(1_000);
  const headline = `${long}; raise --budget`;
  const scope = { checked: [], notCompared: [], notTried: [{ what: long, why: "no time", remedy: "Wait." }] };
  const summary = { ...found, headline, scope, findings: [{ ...finding, headline }] };
  for (const text of [briefly(summary).join("\n"), textOf(renderPage(summary, String))])
    expect(text).toContain("…; raise --budget");
  expect(renderMarkdown(summary)).toMatch(/….* Wait\./);
});

it("gives each test of JUnit its time, and counts no time twice", () => {
  const times = (...all: (number | undefined)[]): string[] => {
    const tests = [["group", all.map((seconds) => ({ name: "test", seconds }))]] as const;
    const xml = renderJUnit({ ...found, verdict: "valid", exitCode: 0, findings: [], seconds: 9, tests });
    return xml.match(/(?<=<test(?:suite|case) [^>]* time=")[^"]*/g) ?? [];
  };
  expect(times(1.5, 2)).toEqual(["3.500", "1.500", "2.000"]);
  expect(times(undefined, undefined)).toEqual(["9.000", "9.000", "0.000"]);
});
