import { expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Plan } from "../../../core/plan.ts";
import { experimentOn } from "./cause.ts";

const failure = { checker: "set", anomaly: "lost element" };

function resultOf(fails: boolean, witness: number[] = []) {
  const anomalies = fails ? [{ name: failure.anomaly, guarantee: "set", explanation: "", witness }] : [];
  const verdicts = [{ checker: failure.checker, validity: fails ? "invalid" : "valid", anomalies }];
  return { validity: verdicts[0].validity, verdicts, nodeEnds: [], faults: [], phases: {} };
}

/** The moments of a run that fails at 9 s, and only with the fault `needed`. Its script has every call at 1 s. */
async function momentsOf(nemesis: string[], kills: number[], isScripted = true) {
  const history = parseHistory([...nemesis, "9s 0 invoke read", "9s 0 ok read []"].join("\n"));
  const calls = history.nemesis.filter(({ type }) => type === "invoke");
  const plan = {
    faults: [],
    script: isScripted ? calls.map(({ f }) => ({ at: 1, f, value: null })) : undefined,
  };
  const trace = kills.flatMap((at) => [
    { time: at * 1e9, node: "n1", kind: "kill", detail: {} },
    { time: at * 1e9 + 1e6, node: "n1", kind: "start", detail: {} },
  ]);
  const run = { history, trace, result: resultOf(true, [history.events.length - 1]) };
  const experiment = async ({ script = [] }: Plan) =>
    ({ result: resultOf(script.some(({ f }) => f === "start-needed")) }) as never;
  const { futures } = await experimentOn({ plan, run, failure } as never, experiment);
  return futures?.moments.map(({ at, failed }) => `${at.toFixed(3)} ${failed > 0 ? "fails" : "passes"}`);
}

const started = (fault: string, from: number, until: number, did: object = { nodes: ["n1"] }) => [
  `${from}s nemesis invoke start-${fault} {}`,
  `${until}s nemesis ok start-${fault} ${JSON.stringify(did)}`,
];

it.each([
  ["hits at once", started("needed", 1, 1), [1], 1, 1],
  ["waits for a system call", started("needed", 1, 3), [3], 1, 3],
  ["is armed, and hits twice", started("needed", 1, 1, {}), [2, 4], 1, 4],
  ["waits for the call before it", [...started("other", 1, 2, {}), ...started("needed", 5, 5)], [5], 5, 5],
  [
    "ends with a power loss",
    [...started("needed", 1, 1), "6s nemesis invoke heal-needed", "6s nemesis ok heal-needed {}"],
    [6],
    1,
    6,
  ],
])("no future fails that begins before a needed fault which %s", async (_, nemesis, kills, from, hit) => {
  expect(await momentsOf(nemesis, kills)).toEqual([
    "0.000 passes",
    `${from}.000 passes`,
    `${hit}.001 fails`,
    "9.000 fails",
  ]);
});

it("has no futures if a fault keeps hitting until the failure, or cannot be left out", async () => {
  expect(await momentsOf(started("needed", 1, 1, { everyMs: 100 }), [])).toBeUndefined();
  expect(await momentsOf(started("needed", 1, 1), [1], false)).toBeUndefined();
});
