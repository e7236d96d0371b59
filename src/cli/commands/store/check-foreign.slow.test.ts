/** Locks with values, faults of any name, and models from files. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { seededRandom } from "../../../../core/runtime/random.ts";
import { faultline, fileWith, folderWith } from "../../testing/history-commands.ts";

/** Operations that succeed one after another, separated by semicolons: `process f input`, perhaps with `-> output`. */
function edn(operations: string): string {
  const lines = operations.split("; ").flatMap((operation) => {
    const [, process, f, input, output = input] = /^(\S+) (\S+) (.*?)(?: -> (.*))?$/.exec(
      operation,
    ) as string[];
    const [first, second] = process === ":nemesis" ? ["info", "info"] : ["invoke", "ok"];
    return [`${first}, :value ${input}`, `${second}, :value ${output}`].map(
      (rest) => `{:process ${process}, :f :${f}, :type :${rest}}\n`,
    );
  });
  return lines.join("");
}

const holds = (...tokens: number[]) =>
  tokens.map((token, i) => `${i % 2} acquire nil -> ${token}; ${i % 2} release nil`).join("; ");
const TWICE = "0 acquire nil -> 5; 0 acquire nil -> 5";
const [A, B] = ['"a"', '"b"'];

it.each([
  [holds(0, 8), "", 0, "tokens grow"],
  [holds(8, 5), "", 2, "5 after 8"],
  [holds(8, 5), "--model fenced-mutex", 1, "token"],
  [holds(0, 5), "--model fenced-mutex", 0, ""],
  [holds(8, 5), "--model mutex", 0, "integers that acquire returns"],
  [holds(1, 2, 3, 4, 5, 8, 6), "", 1, "fencing token"],
  ["0 acquire nil -> [8]; 0 release nil; 1 acquire nil -> [5]", "", 2, "5 after 8"],
  [`0 acquire ${A}; 1 acquire ${B}; 2 release nil`, "--model mutex", 2, "others do not"],
  ["0 acquire nil; 0 release nil", "--model fenced-mutex", 2, "no acquire returned"],
  ["0 acquire 8; 0 release 8; 1 acquire 5; 1 release 5", "", 2, "5 after 8"],
  ["0 acquire nil -> 1; 0 release 1; 1 acquire nil -> 2; 1 release 2", "", 0, "tokens grow"],
  ["0 acquire 0; 1 acquire 1; 0 release 0; 1 release 1", "", 2, "--keys none"],
  ["0 acquire 0; 1 acquire 1; 0 release 0; 1 release 1", "--keys none", 1, ""],
  [`0 acquire ${A}; 1 acquire ${B}; 0 release ${A}; 1 acquire ${A}`, "", 0, "2 locks"],
  [`0 acquire ${A}; 1 acquire ${B}; 0 release nil; 1 acquire ${A}`, "", 0, "2 locks"],
  [`0 acquire ${A}; 1 acquire ${B}; 1 acquire ${A}`, "", 1, ""],
  [`0 acquire ${A} -> 8; 1 acquire ${B} -> 5; 0 release 8; 1 acquire ${A} -> 9`, "", 0, "tokens grow"],
  [
    `0 acquire ${A} -> [${A} 8]; 1 acquire ${B} -> [${B} 5]; 0 release [${A} 8]; 1 acquire ${A} -> [${A} 7]`,
    "",
    2,
    "7 after 8",
  ],
  [
    "0 acquire [1 nil] -> [1 8]; 1 acquire [2 nil] -> [2 5]; 0 release [1 8]; 1 acquire [1 nil] -> [1 9]",
    "",
    0,
    "tokens grow",
  ],
  [
    "0 acquire {:lock 1} -> {:lock 1, :token 8}; 1 acquire {:lock 2} -> {:lock 2, :token 5}",
    "",
    0,
    "2 locks",
  ],
  [
    "0 acquire {:lock 1} -> {:fence 8}; 0 release {:lock 1, :fence 8}; 1 acquire {:lock 1} -> {:fence 5}",
    "",
    1,
    "fencing token",
  ],
  ["0 acquire {:mode :shared}; 1 acquire {:mode :shared}", "", 2, "the field mode"],
  ["0 acquire nil -> {:epoch 3}; 0 release nil", "", 2, "the field epoch"],
  ["0 acquire nil -> {:epoch 3}; 0 release nil", "--model mutex", 0, "the field epoch"],
  ["0 acquire {:owner 0}; 1 acquire {:owner 1}", "", 1, ""],
  ["0 acquire nil -> :ok; 1 acquire nil -> :busy", "", 2, "the result of acquire"],
  ["0 acquire nil -> {:acquired true}; 1 acquire nil -> {:acquired false}", "", 0, ""],
  ...[
    [1, 0],
    [0, 1],
    [0, -1],
    [200, 409],
  ].flatMap(([yes, no]): [string, string, number, string][] => {
    const contended = `0 acquire nil -> ${yes}; 1 acquire nil -> ${no}`;
    const retried = `${contended}; 0 release nil; 1 acquire nil -> ${yes}`;
    return [
      [`${retried}; 1 release nil`, "", 0, "refusal"],
      [`${retried}; 1 release nil`, "--model owned-mutex", 0, "refusal"],
      [`${retried}; 0 acquire nil -> ${yes}`, "", 1, "two holders"],
      [contended, "", 2, "cannot tell"],
      [`${contended}; 1 release nil; 0 release nil`, "--model mutex", 2, "cannot tell"],
      [contended, "--model fenced-mutex", 1, ""],
    ];
  }),
  ["0 acquire nil -> 7; 1 acquire nil -> 0; 0 release nil; 1 acquire nil -> 8", "", 0, "tokens grow"],
  ["0 acquire nil -> 7; 1 acquire nil -> 0; 0 release nil; 1 acquire nil -> 6", "", 2, "6 after 7"],
  ["0 acquire nil -> 1; 1 acquire nil -> 1", "", 1, "two holders"],
  ["0 acquire nil -> 1; 1 acquire nil -> 2", "", 1, "two holders"],
  [`${holds(0, 1)}; 0 acquire nil -> 2; 1 acquire nil -> 3`, "", 1, "two holders"],
  ["0 acquire nil -> {:token 0}; 1 acquire nil -> {:token 1}", "", 1, "two holders"],
  [`${TWICE}; 0 release nil; 0 release nil; 1 acquire nil -> 7`, "", 2, "valid (--model reentrant-mutex)"],
  [`${TWICE}; 0 acquire nil -> 5`, "", 2, "may acquire the lock again"],
  [`${TWICE}; 0 release nil; 1 acquire nil -> 7`, "", 1, "two holders"],
  ["0 acquire nil; 1 release nil; 2 acquire nil", "", 0, "use --model owned-mutex"],
  ["0 acquire nil; 1 release nil -> false", "", 2, "is valid (--model owned-mutex)"],
  [
    "0 acquire nil -> {:uid 1, :fence 5}; 0 release nil; 1 acquire nil -> {:uid 2, :fence 3}",
    "",
    2,
    "invalid (--model fenced-mutex)",
  ],
])("checks the locks in %s %s", async (history, flags, code, said) => {
  const ended = await faultline("check", fileWith(edn(history)), ...flags.split(" ").filter(Boolean));
  expect(ended).toEqual({ code, text: expect.stringContaining(said) });
});

it("gives only advice on locks whose flags yield the verdict that it states", async () => {
  const random = seededRandom(1);
  const advised = new Set<string>();
  for (let i = 0; i < 80; i++) {
    const result = random.pick(["nil", "N", "{:fence N}", "{:fence N, :uid 1}", "{:uid N}"]);
    const hasNames = random.chance(0.3);
    const turns = Array.from({ length: 3 }, (_, turn) => {
      const process = random.chance(0.7) ? turn : 0;
      const name = hasNames ? `"l${process}"` : "nil";
      const acquire = `${process} acquire ${name} -> ${result.replace("N", String(1 + random.below(6)))}`;
      const releaser = hasNames || random.chance(0.85) ? process : 3;
      return random.chance(0.75) ? `${acquire}; ${releaser} release ${name}` : acquire;
    }).join("; ");
    const file = fileWith(edn(turns));
    const { text } = await faultline("check", file);
    for (const [, verdict, flags = ""] of text.matchAll(/is (valid|invalid) \((--[^)]*)\)/g)) {
      const { code } = await faultline("check", file, ...flags.split(" "));
      expect(code, `${turns} with ${flags}`).toBe(verdict === "valid" ? 0 : 1);
      advised.add(flags);
    }
  }
  expect(advised.size).toBeGreaterThan(4);
});

it("names a fault of any name in the terminal and in the steps of the page", async () => {
  const file = fileWith(
    edn("0 write 1; :nemesis isolate-primary nil; 1 write 2; 0 read nil -> 1; :nemesis rejoin-primary nil"),
  );
  const ended = await faultline("check", file, "--page", `${file}.html`);
  expect(ended).toEqual({ code: 1, text: expect.stringContaining("isolate-primary, rejoin-primary") });
  expect(readFileSync(`${file}.html`, "utf8")).toContain("Fault: isolate-primary");
});

it("explains the loss in a watch log as Jepsen records it", async () => {
  const events =
    ":events [{:header {:revision 4}, :events [{:type :put, :kv [w #jepsen.etcd.KV{:value 2}]}]}]";
  const file = fileWith(
    edn(`0 write 0; 0 write 1; 0 write 2; 5 final-watch nil -> {:revision 4, ${events}, :log [0 2]}`),
  );
  const ended = await faultline("check", file, "--page", `${file}.html`);
  expect(ended).toEqual({ code: 1, text: expect.stringContaining("Lost watch event") });
  expect(ended.text).not.toContain("Could not make");
});

describe("a model from a file", () => {
  const checked = (name: string, code: string, history: string) => {
    const folder = folderWith({ [name]: code, history: edn(history) });
    return faultline("check", join(folder, "history"), "--model", join(folder, name));
  };

  it.each([
    [
      "table.mjs",
      "export default { init: 0, step: { Put: (old, n) => [{ state: n }, { state: old }], get: (n) => ({ result: n }) } };",
    ],
    [
      "steps.ts",
      `import type { NondeterministicModel } from "faultline/checkers";
      const model: NondeterministicModel<number, { f: string; value: number }, number> = {
        name: "lossy", summary: "", init: [0], key: (n) => n,
        steps: (n, { f, value }, output) => (f === "Put" ? [n, value] : (output ?? n) === n ? [n] : []),
      };
      export default model;`,
    ],
    [
      "step.cjs",
      'module.exports = { init: 0, step: (n, { f, value }, output) => (f === "Put" ? n || value : (output ?? n) === n ? n : undefined) };',
    ],
  ])("decides by %s", { timeout: 120_000 }, async (name, code) => {
    const history = "0 Put [7 1]; 0 Put [7 2]; 1 get [8 nil] -> [8 0]; 1 get [7 nil] -> [7 1]";
    expect(await checked(name, code, history)).toEqual({
      code: 0,
      text: expect.stringContaining(`model ${name}`),
    });
    expect((await checked(name, code, `${history}; 1 get [7 nil] -> [7 2]`)).code).toBe(1);
  });

  it.each([
    ["a.mjs", "export const model = 1;", "no usable default export"],
    ["a.mjs", "export default { name: 'x' };", "exports no model"],
    ["a.mjs", "export default {", "cannot be loaded"],
    ["a.mjs", "export default { init: 0, step: (n, _, output) => output === n && n };", "unlike init"],
    ["a.edn", "{:init 0}", "JavaScript or TypeScript"],
    ["a.mjs", "export default { init: 0, step: { put: () => ({ state: 1 }) } };", "has no function get"],
    ["a.mjs", "export default { init: 0, steps: (n) => [n] };", "init: [STATE]"],
    ["a.mjs", "export default { init: 0, step: (n) => n.a.b };", "step threw"],
    ["a.mjs", "export default { init: [], step: (list) => (list.push(1), list) };", "changed the state"],
  ])("refuses %s with %s", { timeout: 120_000 }, async (name, code, said) => {
    expect(await checked(name, code, "0 get nil -> 1")).toEqual({
      code: 254,
      text: expect.stringContaining(said),
    });
  });

  it("is never loaded because a history names it", async () => {
    const folder = folderWith({ "a.cjs": 'require("node:fs").writeFileSync(__filename + ".ran", "");' });
    const origin = `{:faultline/origin {:model ${JSON.stringify(join(folder, "a.cjs"))}}, `;
    const ended = await faultline("check", fileWith(edn("0 write 1; 0 read nil -> 1").replace("{", origin)));
    expect(ended).toEqual({ code: 0, text: expect.stringContaining("model register") });
    expect(existsSync(join(folder, "a.cjs.ran"))).toBe(false);
  });
});
