import { expect, it } from "vitest";
import { layoutOf, requireOrder } from "./layout.ts";
import type { Program } from "./program.ts";

const layout = (listed: number[], ...programs: Program[]) =>
  layoutOf(listed, new Map(programs.map((program, i) => [`n${i + 1}`, program])));
const ports = (listed: number[], ...programs: Program[]) =>
  [...layout(listed, ...programs).values()].map((node) => node.ports);

it("gives each node the listed ports that only it is given, and then the others", () => {
  const first = { env: { PORT: 1, PEERS: "localhost:2" } };
  const second = { command: ["kv", "--listen=:2", "--peers", "localhost:1"] };
  expect(ports([1, 2, 9], first, second)).toEqual([
    [1, 9],
    [2, 9],
  ]);
});

it.each<[string, Program, Program]>([
  ["are given the same", { command: ["kv", 1, 2] }, { command: ["kv", 1, 2] }],
  ["are given none", {}, {}],
  ["do not all have their own", { command: ["kv", 1] }, {}],
])("leaves all ports to nodes that %s", (_, first, second) => {
  expect(ports([1, 2], first, second)).toEqual([
    [1, 2],
    [1, 2],
  ]);
});

it("puts the system's ports before a program's", () => {
  expect(ports([], { ports: [5, 6] }, { ports: [7] })).toEqual([[5, 6], [7]]);
  expect(ports([6, 8], { ports: [5, 6] }, { ports: [7, 8] })).toEqual([
    [6, 5],
    [8, 7],
  ]);
});

it("refuses an order that never ends", () => {
  const after = (...lists: string[][]) => layout([], ...lists.map((startsAfter) => ({ startsAfter })));
  expect(() => requireOrder(after([], ["n1"], ["n1", "n2"]), "n3")).not.toThrow();
  expect(() => requireOrder(after(["n3"], ["n1"], ["n2"]), "n1")).toThrow(/n1 would wait for itself/);
  expect(() => requireOrder(after(["one"]), "n1")).toThrow(/there is no node one/);
});
