import { expect, it } from "vitest";
import { faultSpans } from "../../core/history/fault-spans.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { exercised } from "./coverage.ts";

const history = parseHistory(`
   1ms 0 invoke read(x)
   2ms 0 ok     read(x) 1
   3ms 0 invoke write(x) 1
   4ms nemesis invoke start-kill {}
   4ms nemesis ok     start-kill {"nodes":["n2"]}
   5ms 0 fail   write(x) 1 ! refused
   6ms 1 invoke read(x)
   7ms nemesis invoke start-pause {}
   7ms nemesis ok     start-pause {"nodes":["n1"]}
   8ms 1 ok     read(x) 1
   9ms nemesis invoke heal-kill {}
   9ms nemesis ok     heal-kill {}
  10ms nemesis invoke heal-pause {}
  10ms nemesis ok     heal-pause {}
  11ms 2 invoke write(x) 2
  12ms 2 ok     write(x) 2
  13ms 3 invoke cas(x) 2
`);
const { faults, rows, missing } = exercised(history.client, faultSpans(history));
const none = { ok: 0, fail: 0, info: 0 };

it("counts an operation for every fault that it met, and else for none", () => {
  expect(faults).toEqual(["", "kill", "pause"]);
  expect(rows).toEqual([
    {
      f: "read",
      cells: [
        { ...none, ok: 1 },
        { ...none, ok: 1 },
        { ...none, ok: 1 },
      ],
    },
    { f: "write", cells: [{ ...none, ok: 1 }, { ...none, fail: 1 }, none] },
    { f: "cas", cells: [{ ...none, info: 1 }, none, none] },
  ]);
});

it("names what was not shown", () => {
  expect(missing).toEqual([
    { f: "write", fault: "kill", tried: true },
    { f: "write", fault: "pause", tried: false },
    { f: "cas", fault: "kill", tried: false },
    { f: "cas", fault: "pause", tried: false },
  ]);
});
