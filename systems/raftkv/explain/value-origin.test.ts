import { expect, it } from "vitest";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Json } from "../../../core/history/op.ts";
import type { RunResult } from "../../../core/result.ts";
import { Journeys } from "./operation-traces.ts";
import { disownedWrite, makerOf } from "./value-origin.ts";

it("says who made a revision that nobody had been told of", () => {
  const history = parseHistory(`
    1s 0@n1 invoke write(x) 1
    2s 0@n1 ok     write(x) {"revision":2}
    3s 1@n1 invoke write(x) 2
    4s 1@n1 fail   write(x) 2 ! request timed out
    5s 0@n1 invoke write(x) 3
    6s 0@n1 ok     write(x) {"revision":4}`);
  const witness = history.client.filter(({ type }) => type === "ok");
  const explanation =
    "the write by process 0 (event 4) shows that there was a revision 3, but no write accounts for it";
  const anomaly = { name: "revision without a write", guarantee: "", explanation, witness: [] };
  const told = (detail: { [field: string]: Json }, name = anomaly.name) => {
    const trace = [{ time: 5e9, node: "n1", kind: "carried-out", detail: { index: 9, term: 2, ...detail } }];
    return makerOf({ history, trace }, new Journeys({ trace }), { ...anomaly, name }, witness);
  };
  const failed = { revision: 3, process: 1, asked: 3e9 };
  expect(told(failed)).toEqual([
    'Revision 3 was made by entry 9, process 1\'s write of 3.000 s, which had been reported as failed ("request timed out").',
    "A timeout does not tell whether a write takes effect: this one did.",
  ]);
  expect(told({ revision: 3, process: 0, asked: 5e9 })).toEqual([
    expect.stringMatching(/^Revision 3 was made by entry 9, which is that very write: .* changed nothing/),
  ]);
  expect(told({ revision: 3, process: 0, asked: 5e9, changed: "deleted y" })[0]).toContain(
    "write: it deleted y",
  );
  expect(told({ revision: 3 })).toEqual(["Revision 3 was made by entry 9."]);
  expect(told({ ...failed, revision: 4 })).toEqual([]);
  expect(told(failed, "stale read")).toEqual([]);
});

it("adds to a proof the write that was reported as failed, if it had been carried out by then", () => {
  const history = parseHistory(`
    1s 1@n1 invoke write(x) 2
    2s 1@n1 fail   write(x) 2 ! connection lost
    3s 0@n1 invoke cas(x) [null,3]
    4s 0@n1 ok     cas(x) false`);
  const found = (time: number) => {
    const anomalies = [{ name: "failed yet applied", time }];
    const verdicts = [{ checker: "ground-truth", anomalies, evidence: { process: 1, asked: 1e9 } }];
    return disownedWrite(
      { history, result: { verdicts } as unknown as RunResult },
      history.client.slice(1),
      4e9,
    );
  };
  expect(found(2e9)).toEqual({
    operation: history.client[0],
    sentence: expect.stringContaining("A lost connection does not tell"),
  });
  expect(found(5e9)).toBeUndefined();
});
