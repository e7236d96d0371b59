import fs from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { wait } from "../../../../core/runtime/wait.ts";
import { completePlan } from "../../../../core/system.ts";
import { simulatedBackend } from "../../backend.ts";
import { Guests } from "../guests.ts";

const home = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "faultline-coverage-")));
afterAll(() => fs.rmSync(home, { recursive: true }));

/** Runs the first of `files` on each node. Blocks are given as "file line-endLine name ×count". */
async function play(files: { readonly [name: string]: string }, nodes = 1, runner = "node") {
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(home, name)), { recursive: true });
    fs.writeFileSync(join(home, name), text);
  }
  const printed: string[] = [];
  const output = { stdout: (line: string) => printed.push(line), stderr() {} };
  const program = { command: [runner, join(home, Object.keys(files)[0] as string)] };
  const system: Parameters<typeof simulatedBackend.place>[0] = {
    name: "probe",
    simulation: {
      attach(simulation) {
        const guests = new Guests(simulation);
        return { ...guests.hooks, node: (runtime) => guests.start(runtime, program, output) };
      },
    },
  };
  const place = simulatedBackend.place(system, () => undefined);
  const stage = await place.boot(completePlan({ nodes }, system), { messages: false });
  await stage.drive(wait(stage.runtime, SECOND), 2 * SECOND);
  const { coverage = [], nodeEnds, firstReached } = stage.observed();
  await stage.close(false);
  const blocks = coverage.flatMap(({ blocks, counts }) =>
    blocks.map(({ file, line, endLine, name }, i) =>
      [basename(file), `${line}-${endLine}`, name, `×${counts[i]}`].filter(Boolean).join(" "),
    ),
  );
  return { printed, blocks, firstReached, stack: nodeEnds[0]?.stack };
}

it("counts the blocks of the user's modules on all nodes, anew in each run", async () => {
  const files = {
    "main.mjs": `import sign from "sign";
      async function report(n) {
        if (sign(n) < 0) return "negative";
        await null;
        console.log(n === 0 ? "zero" : "positive");
      }
      for (const n of [1, 2, -1]) report(n);`,
    "node_modules/sign/index.js": "module.exports = (n) => Math.sign(n);",
  };
  const { blocks } = await play(files, 2);
  expect(blocks.map((block) => block.replace("main.mjs ", ""))).toEqual([
    ...["1-7 ×2", "2-6 report ×6", "3-3 ×2", "4-5 ×4", "5-5 ×4"],
    ...["5-5 ×0", "5-5 ×4", "7-7 ×6"],
  ]);
  expect((await play(files, 2)).blocks).toEqual(blocks);
});

it("gives the lines of TypeScript, and nothing of what the compiler adds", async () => {
  const files = {
    "typed.cts": `interface Shape {
        sides: number;
      }
      export function unused({ sides }: Shape): number {

        return sides;
      }`,
  };
  const { blocks } = await play(files, 1, "tsx");
  expect(blocks).toEqual(["typed.cts 1-7 ×1", "typed.cts 4-7 unused ×0"]);
});

it("notes when a block was first entered", async () => {
  const { firstReached } = await play({ "tick.cjs": "setInterval(() => {}, 300);" });
  expect((firstReached?.get("tick.cjs 1") ?? 0) / SECOND).toBeCloseTo(0.3, 1);
});

it("counts nothing after the process has ended", async () => {
  const { blocks } = await play({ "exit.cjs": "try { process.exit(); }\ncatch { }" });
  expect(blocks).toEqual(["exit.cjs 1-2 ×1", "exit.cjs 2-2 ×0"]);
});

it("changes neither what a program means, nor its functions' source, nor the columns of a finding", async () => {
  const choose = "(a) => a ? /x/ : a || {}";
  const last = `const fail = () => { if (join("a")) throw new Error("b"); }; fail()`;
  const { printed, stack } = await play({
    "strict.cjs": `function strict() { "use strict"\n return this }
      outer: for (;;) do if (0) ; else switch (1) { case 1: default: break outer }
      while (1)
      console.log(strict(), String(${choose}))
      import("./fail.mjs")`,
    "fail.mjs": `import { join } from "node:path";\n${last}`,
  });
  expect(printed).toEqual([`undefined ${choose}`]);
  expect(stack?.[0]).toContain(`fail.mjs:2:${last.indexOf("new Error") + 1}`);
});
