/** A summary in JUnit's XML, for build servers. */
import { nameOf } from "../../../reports/explain/name.ts";
import { type Content, type Html, html } from "../../../reports/html/html.ts";
import { maskedMarkup } from "../../../reports/html/masked.ts";
import { labelOf } from "../../findings/words.ts";
import { commandsOf, factsOf, NEEDS_STORE, signatureLine } from "./finding.ts";
import { exitCodeOf, type Shown, type Summary, type TestCase } from "./summary.ts";

export function renderJUnit(summary: Summary): string {
  const { title, subject, started, seconds, findings = [], overrides = [] } = summary;
  const groups = [...(summary.tests ?? [])];
  const claimed = new Set(groups.flatMap(([, cases]) => cases.flatMap((each) => each.findings ?? [])));
  groups.push(["findings", findings.filter((finding) => !claimed.has(finding)).map(findingTest)]);
  const fails = groups.some(([, cases]) => cases.some(({ element }) => element && element !== "skipped"));
  // Whatever cases a campaign lists, they do not all pass unless it does.
  const own = verdictTest("verdict", fails ? summary : { ...summary, findings: [] });
  if (summary.tests === undefined || (own.element && !fails)) groups.unshift(["campaign", [own]]);
  const tests = groups.flatMap(([, cases]) => cases);
  // The tests of a search share its runs. Servers add times up, so the first test gets the whole time.
  const first = tests.some((each) => each.seconds !== undefined) ? undefined : tests[0];
  const timeOf = (cases: readonly TestCase[]): string =>
    cases.reduce((sum, each) => sum + ((each === first ? seconds : each.seconds) ?? 0), 0).toFixed(3);
  const elements = groups.map(([group, cases]) => {
    const count = (wanted: TestCase["element"]): number =>
      cases.filter(({ element }) => element === wanted).length;
    return cases.length === 0
      ? undefined
      : html`<testsuite name="${group}"${attribute("timestamp", started)} time="${timeOf(cases)}" tests="${cases.length}" failures="${count("failure")}" errors="${count("error")}" skipped="${count("skipped")}">
${cases.map((each) => testCase(`${subject}.${group}`, timeOf([each]), each))}</testsuite>
`;
  });
  const all = html`<testsuites name="${[title, ...overrides].join(" ")}"${attribute("time", seconds?.toFixed(3) ?? (first ? undefined : timeOf(tests)))}>\n${elements}</testsuites>\n`;
  return `<?xml version="1.0" encoding="UTF-8"?>\n${maskedMarkup(all.text)}`;
}

/** It follows the exit code, but passes if a finding fails, so that each bug counts once. */
export function verdictTest(
  name: string,
  summary: Pick<Summary, "verdict" | "exitCode" | "headline" | "findings">,
): TestCase {
  const { verdict, exitCode = exitCodeOf(verdict), headline, findings = [] } = summary;
  const failure = findings.some(({ fails }) => fails) ? undefined : "failure";
  const element = exitCode === 0 ? undefined : verdict === "invalid" ? failure : "error";
  return { name, element, results: [{ message: headline }] };
}

function findingTest(finding: Shown): TestCase {
  const { id, fails, state } = finding;
  const element = fails ? "failure" : state === "gone" ? undefined : "skipped";
  return {
    name: `${id} ${nameOf(finding)}`,
    element,
    findings: [finding],
    output: element ? [] : [signatureLine(finding)],
  };
}

function resultOf(finding: Shown): NonNullable<TestCase["results"]>[number] {
  const { id, signature, fails, headline } = finding;
  const commands = commandsOf(finding).map(([, line]) => line);
  const lines = [
    id,
    ...factsOf(finding).filter(Boolean),
    signatureLine(finding),
    ...commands,
    ...(fails ? [NEEDS_STORE] : []),
  ];
  return { type: signature, message: `${labelOf(finding)}: ${headline}`, text: lines.join("\n") };
}

/**
 * Jenkins reads only the first element of each kind, and GitLab shows only the text of an element, without its `message`.
 * So a test case has one element for all its results, whose text repeats the messages.
 */
function testCase(
  group: string,
  time: string,
  { name, element, results = [], findings = [], output = [] }: TestCase,
): Html {
  const all = [...results, ...findings.map(resultOf)];
  const details = all.map(({ message, text }) => (text ? `${message}\n${text}` : message));
  const headline = all.map(({ message }) => message).join("; ");
  const printed = [...(element === undefined ? all.map(({ message }) => message) : []), ...output];
  const inner = [
    element &&
      html`<${element}${attribute("type", all[0]?.type)} message="${headline}">${details.join("\n\n")}</${element}>`,
    printed.length > 0 ? html`<system-out>${printed.join("\n")}</system-out>` : undefined,
  ];
  return html`<testcase classname="${group}" time="${time}" name="${name}">${inner}</testcase>\n`;
}

function attribute(name: string, value: string | undefined): Content {
  return value && html` ${name}="${value}"`;
}
