import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { stepLines } from "../account/text.ts";
import { cutLabel } from "./fault-effects.ts";
import { NO_FAULT } from "./needs.ts";
import { best } from "./row.ts";
import { storyOf } from "./story.ts";

const NODES = ["n1", "n2", "n3", "n4", "n5"];

it("names the sides of every partition in two, and the nodes that it spares", () => {
  for (let choice = 0; choice < 3 ** NODES.length; choice++) {
    const [left, right, spared] = [0, 1, 2].map((side) =>
      NODES.filter((_, i) => Math.floor(choice / 3 ** i) % 3 === side),
    );
    if (left.length * right.length < 2) continue;
    const cut = left.flatMap((a) =>
      right.flatMap((b) => [
        [a, b],
        [b, a],
      ]),
    );
    const [sides, rest] = cutLabel(cut, NODES).split(", sparing ");
    expect(sides.split(" | ").sort()).toEqual([`{${left}}`, `{${right}}`].sort());
    expect(rest?.split(" and ") ?? []).toEqual(spared);
  }
});

it("cuts no decisive row, however little room there is", () => {
  const rows = [0.5, 0, 0, 3, 0].map((rank, time) => ({
    text: "a b c",
    time,
    rank,
    isEssential: rank === 3,
  }));
  expect(best(rows, 2, 1).map(({ time }) => time)).toEqual([1, 2, 3, 4]);
});

const PARTITION = (time) => [
  `${time} nemesis invoke start-partition {}`,
  `${time} nemesis ok start-partition {"cut":["n1>n2","n2>n1"]}`,
];
const STALE = ["1s 0@n1 invoke write 1", "2s 0@n1 ok write 1", "3s 1@n2 invoke read", "4s 1@n2 ok read 7"];

function storyAbout(lines, plan = { script: [] }, cause = undefined) {
  const history = parseHistory(lines.join("\n"));
  const witness = history.client.map(({ completeIndex }) => completeIndex);
  const anomaly = { name: "odd", guarantee: "", explanation: "it read 7.", witness };
  const verdicts = [{ checker: "check", validity: "invalid", anomalies: [anomaly] }];
  return storyOf({ plan, history, trace: [], messages: [], result: { verdicts, nodeEnds: [], cause } });
}

it("marks the fault and the operation that failed", () => {
  const story = storyAbout([...PARTITION("500ms"), ...STALE]);
  expect(stepLines(story)).toEqual([
    expect.stringMatching(/^! 1 .*partition \{n1\} \| \{n2\}/),
    expect.stringMatching(/^ {2}2 .*write/),
    expect.stringMatching(/^✗ 3 .*Client 1 on n2: read/),
  ]);
});

it("marks the probes that failed, and not the last operation that was right", () => {
  const probes = ["3s nemesis invoke probe", "9s nemesis ok probe {}"];
  const history = parseHistory([...STALE.slice(0, 2), ...probes].join("\n"));
  const facts = { culprit: 3, lastRight: 1, f: "write", replica: "n1", error: "stuck", limitNs: 6e9 };
  const anomaly = {
    name: "no recovery",
    guarantee: "liveness",
    explanation: "write failed.",
    witness: [3],
    facts,
  };
  const verdicts = [{ checker: "liveness", validity: "invalid", anomalies: [anomaly] }];
  const story = storyOf({ plan: {}, history, trace: [], messages: [], result: { verdicts, nodeEnds: [] } });
  expect(stepLines(story).slice(0, 2)).toEqual([
    expect.stringMatching(/^ {2}1 .*still right/),
    "✗ 2  Write failed.",
  ]);
});

it("says that no fault is needed only if none had begun, and names the conditions", () => {
  expect(storyAbout([...STALE, ...PARTITION("9s")]).note).toBe(NO_FAULT);
  const lines = [...PARTITION("500ms"), ...STALE];
  const lossy = { script: [], network: { loss: 0.1 } };
  expect(storyAbout(lines, lossy).note).toBe("The network loses packets.");
  const settings = [{ setting: "network.loss=0.1", isNeeded: true, without: { failed: 0 } }];
  const cause = { failure: { checker: "check", anomaly: "odd" }, faults: [], settings };
  expect(storyAbout(lines, lossy, cause).note).toBe("Needs network.loss=0.1.");
});
