/** The summary of the zoo: which bugs were found, by whom, how fast, how small; and the controls. */
import { counted } from "../../../reports/html/format.ts";
import { countTile, shareTile } from "../../../reports/html/frame.ts";
import type { Project } from "../../project/config.ts";
import { quote, setFlags, systemFlags } from "../../run/repeat-line.ts";
import { numeric, type Summary, span, type Text } from "../output/summary.ts";
import { type Control, type Row, validRuns, type Zoo } from "./matrix.ts";
import { isAimed, type Planted } from "./targets.ts";

export const COLUMNS = [
  "bug",
  ...numeric("found", "clients", "CPU-seconds", "seed"),
  "nodes/faults/ops",
  "found by",
];

/** A limit that no start reaches. */
const MOST_TRIALS = 100_000;

/** It exits with 1 for too few finds or a false alarm, and with 2 if the controls checked nothing. */
export function summaryOfZoo(zoo: Zoo, project: Project): Summary {
  const { system, blind, bugs, limit, rows, controls, falseAlarms, score, scope } = zoo;
  const isEnough = 100 * score.mostly >= zoo.require * score.bugs;
  const alarms = falseAlarms.length + controls.filter(({ alarm }) => alarm !== undefined).length;
  const fails = !isEnough || alarms > 0;
  const isBlank = controls.length > 0 && controls.every(({ valid }) => valid === 0);
  const sizes = rows.flatMap(({ shrunk }) => (shrunk ? shrunk.faults + shrunk.operations : []));
  const about = (name: string): Planted | undefined => bugs.find((bug) => bug.name === name);
  const repeat = ({ bug, seed }: Row): Text => {
    const how =
      !blind && bugs.some((each) => each.name === bug && isAimed(each))
        ? `--aimed --seed ${seed} --trials 1`
        : `--blind --seed ${seed} --trials ${MOST_TRIALS} --no-corpus --jobs 1`;
    const words = [quote(bug), ...systemFlags(system, project), how, ...setFlags(zoo.overrides)];
    return ["repeat one: ", span("code", `npx faultline hunt ${words.join(" ")}`)];
  };
  const example = rows.find(({ seed }) => seed !== undefined);
  const legend = `Found: starts that found it within ${limit} CPU-seconds. Clients: starts in which the clients' history alone showed it. In brackets: 95 % intervals by order statistics.`;
  const purpose =
    "The same plans without a bug, and with equivalent mutants. Anything found here is a false alarm.";
  return {
    title: `zoo of planted bugs in ${system}`,
    subject: system,
    verdict: fails ? "invalid" : score.mostly === score.bugs && !isBlank ? "valid" : "unknown",
    label: "",
    headline: `${score.mostly} of ${score.bugs} bugs found${blind ? " blind" : ""}${alarms > 0 ? `, but ${counted(alarms, "false alarm")}` : ""}`,
    exitCode: fails ? 1 : isBlank ? 2 : 0,
    tiles: [
      isEnough
        ? shareTile(score.mostly, score.bugs, "bugs found")
        : shareTile(score.mostly, score.bugs, `bugs found, but ${zoo.require}% were required`, "invalid"),
      shareTile(score.mostlySeen, score.bugs, "bugs visible to clients"),
      countTile(alarms, "false alarm", "", "invalid"),
      shareTile(
        sum(controls, "valid"),
        sum(controls, "seeds"),
        "runs without a bug passed",
        isBlank ? "unknown" : undefined,
      ),
    ],
    facts: [
      scoreSentence(zoo),
      sizes.length > 0 &&
        `shrunk to a median of ${score.medianFaults} faults and ${score.medianOperations} operations, ${Math.max(...sizes)} together at worst`,
      example !== undefined && repeat(example),
      controls.length > 0 && controlSentence(controls),
      !isEnough && [span("invalid", "too few"), `: ${zoo.require} % were required`],
    ].filter((fact) => fact !== false),
    sections: [
      {
        title: "Bugs",
        from: "markdown",
        columns: COLUMNS,
        rows: rows.map((row) => bugRow(row, blind, about(row.bug))),
        states: rows.map(({ found, starts }) => (2 * found > starts ? "Found" : "Missed")),
        notes: [span("muted", legend)],
      },
      {
        title: "Controls",
        from: "markdown",
        columns: ["build", ...numeric("false alarms", "", "CPU-seconds", "seed"), "extent", "verdict"],
        rows: controls.map(controlRow),
        notes: controls.length > 0 ? [span("muted", purpose)] : [],
      },
    ],
    scope,
  };
}

function scoreSentence({ blind, score, rows, limit }: Zoo): string {
  const { bugs, mostly, always, mostlySeen, medianCpuSeconds } = score;
  const by = blind && rows[0]?.starts === 1 ? "" : ` by most starts (${always} by all)`;
  const found = blind
    ? `(${Math.floor((100 * mostly) / bugs)} %) found blind${by} within ${limit} CPU-seconds`
    : `found${by}`;
  return `${mostly} ${found}, ${mostlySeen} of them by what clients saw alone; median ${medianCpuSeconds.toFixed(1)} CPU-seconds`;
}

function sum(controls: readonly Control[], field: "seeds" | "valid"): number {
  return controls.reduce((total, control) => total + control[field], 0);
}

function controlSentence(controls: readonly Control[]): Text {
  const seeds = sum(controls, "seeds");
  const valid = sum(controls, "valid");
  const alarms = controls.filter(({ alarm }) => alarm !== undefined).length;
  return [
    `${seeds} runs of ${controls.length} plans without a bug, ${valid} of them valid: `,
    alarms === 0 ? "no false alarm" : span("invalid", `${alarms} false alarms`),
  ];
}

export function bugRow(row: Row, isBlind: boolean, about?: Planted): Text[] {
  const { bug, workload, starts, found, seen, asked, cpuSeconds, seeds, seed, shrunk, expected, checkers } =
    row;
  const { median, low, high } = cpuSeconds;
  const origin = [about?.area, about?.reference, `workload ${workload}`].filter(Boolean).join("; ");
  const all = [expected && `expected ${expected}`, checkers.length > 1 && `found by ${checkers.join(", ")}`];
  return [
    { text: bug, look: "code", detail: `${about?.summary} (${origin})` },
    span(found === starts ? "valid" : 2 * found > starts ? "unknown" : "invalid", `${found}/${starts}`),
    `${seen}/${asked}`,
    {
      text: `${median.toFixed(1)}${starts === 1 ? "" : ` [${low.toFixed(1)}..${high.toFixed(1)}]`}`,
      detail: `(${counted(seeds.median, "run")})`,
    },
    seed,
    shrunk && `${shrunk.nodes}/${shrunk.faults}/${shrunk.operations}`,
    {
      text: isBlind && found > 0 ? `${checkers[0]}, in ${workload}` : finders(row),
      detail: all.filter(Boolean).join("; "),
    },
  ];
}

/** The expected checker, or one that found it instead, and how many did besides. */
function finders({ expected, checkers }: Row): string {
  const [first] = checkers;
  if (first === undefined) return "";
  const others = checkers.length === 1 ? "" : ` +${checkers.length - 1}`;
  return checkers.includes(expected) ? `${expected}${others}` : `${first}${others}${expected && " instead"}`;
}

export function controlRow(control: Control): Text[] {
  const { name, workload, seeds, valid, cpuSeconds, alarm } = control;
  const verdict =
    alarm === undefined
      ? span(valid > 0 ? "valid" : "unknown", validRuns(control))
      : span("invalid", `false alarm by ${alarm.checkers.join(", ")}`);
  return [
    `${name}, ${workload}`,
    alarm ? 1 : 0,
    "",
    cpuSeconds.toFixed(1),
    alarm?.seed,
    `${seeds} runs`,
    verdict,
  ];
}
