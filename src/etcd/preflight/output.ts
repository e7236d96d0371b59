/** The summary of a preflight. Checks that did not pass come first. */
import { type Section, type Summary, span } from "../../campaign/output/summary.ts";
import { type CheckResult, label, type PreflightResult } from "./result.ts";

export const TONES = { pass: "valid", warn: "unknown", "not-checked": "unknown", fail: "invalid" } as const;
const URGENCY = ["fail", "warn", "not-checked", "pass"];

export function summaryOfPreflight(result: PreflightResult): Summary {
  const { status, summary, cluster, checks, readOnly, prefix, leftBehind, began, seconds, scope } = result;
  const members = cluster.members.map(({ name, id, role, version, endpoint = "not reached" }) => [
    name,
    span("code", id),
    role,
    version,
    endpoint,
  ]);
  return {
    title: `preflight of cluster ${cluster.id}`,
    subject: cluster.id,
    started: began,
    seconds,
    verdict: TONES[status],
    label: label(status),
    headline: summary,
    facts: [
      readOnly ? "Read-only." : (leftBehind ?? `Nothing is left under ${prefix}.`),
      checks.map((check) => [span(TONES[check.status], label(check.status)), ` ${check.name}  `]),
    ],
    sections: [
      checksSection(checks),
      {
        title: "Members",
        from: "page",
        columns: ["Name", "Id", "Role", "Version", "Endpoint"],
        rows: members,
      },
    ],
    scope,
  };
}

function checksSection(checks: readonly CheckResult[]): Section {
  const all = checks
    .flatMap(({ title, findings }) => findings.map((finding) => ({ ...finding, title })))
    .sort((a, b) => URGENCY.indexOf(a.status) - URGENCY.indexOf(b.status));
  return {
    title: "Checks",
    from: "page",
    columns: ["Check", "Result", "What was found"],
    rows: all.map(({ title, status, figure, remedy }) => [
      title,
      span(TONES[status], label(status)),
      [figure, remedy && { ...span("muted", `Remedy: ${remedy}`), isBreak: true }],
    ]),
    states: all.map(({ status }) => label(status)),
  };
}
