import { expect, it } from "vitest";
import { faultCompactions } from "./fault-compactions.ts";
import { parseHistory } from "./notation.ts";

const of = (...events: string[]) =>
  faultCompactions(parseHistory(events.map((event) => `nemesis ${event}`).join("\n")));
const ANY = Number.POSITIVE_INFINITY;

it("reads what a fault announced and reported, whatever its name", () => {
  const trim = 'invoke start-trim {"compacts":true}';
  expect(of(trim, 'ok start-trim {"compactedTo":7}', trim, "info start-trim ! timeout", trim)).toEqual([
    { invokeIndex: 0, upTo: 7 },
    { invokeIndex: 2, upTo: ANY },
    { invokeIndex: 4, upTo: ANY },
  ]);
  expect(of('invoke start-compact {"compacts":true}', 'ok start-compact {"compactedTo":7}')).toEqual([
    { invokeIndex: 0, upTo: 7 },
  ]);
  expect(of("invoke start-compact-partition {}", "ok start-compact-partition {}")).toEqual([]);
});

it.each(["start-compact", "start-compact-kill", "start-compaction-hunt"])(
  "takes any revision for compacted at any time in an older run with %s",
  (f) => {
    expect(of(`invoke ${f} {"round":0}`, `ok ${f} {"effect":{"revision":3}}`)).toEqual([
      { invokeIndex: -1, upTo: ANY },
    ]);
  },
);

it("goes by what a fault that announces nothing has declared", () => {
  expect(of("invoke start-compact-kill {}", 'ok start-compact-kill {"declared":{}}')).toEqual([]);
  expect(of("invoke start-trim 3", 'ok start-trim {"declared":{"needs":["admin"]}}')).toEqual([
    { invokeIndex: -1, upTo: ANY },
  ]);
});
