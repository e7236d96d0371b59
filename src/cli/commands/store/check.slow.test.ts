/** Histories that others recorded, through `check`, `export` and `report`. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { specifications } from "../../../../checkers/catalogue/catalogue.ts";
import { faultline, fileWith, folderWith, jsonLines } from "../../testing/history-commands.ts";

type Call = [f: string, input: unknown, output?: unknown];

/** One after another. Without an output, the completion repeats the input, as Jepsen's do. */
const events = (...calls: Call[]) =>
  calls.flatMap(([f, input, output = input], i) => [
    { process: i % 2, type: "invoke", f, value: input },
    { process: i % 2, type: "ok", f, value: output },
  ]);
const fileOf = (...calls: Call[]) => fileWith(jsonLines(events(...calls)));
const code = async (...words: string[]) => (await faultline("check", ...words)).code;

/** A stale read unless 2 is read. */
const register = (read: number | null) => events(["write", 1], ["write", 2], ["read", null, read]);
type Events = ReturnType<typeof register>;

const rows = (list: Events, delimiter: string) =>
  list.map(({ process, type, f, value }) => [process, type, f, value].join(delimiter));
const printed = (list: Events, prefix = "") =>
  list
    .map(({ process, type, f, value }) => `${prefix}${process}\t:${type}\t:${f}\t${value ?? "nil"}\n`)
    .join("");
const edn = (list: Events) =>
  list
    .map(
      ({ process, type, f, value }) =>
        `{:process ${process}, :type :${type}, :f :${f}, :value ${value ?? "nil"}}\n`,
    )
    .join("");
const log = (list: Events) =>
  printed(list, "2025-03-01 09:00:01,100{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ");

describe("times that tie", () => {
  const EPOCH = 1_740_820_000_000;
  const iso = (ms: number) => new Date(EPOCH + ms).toISOString();
  /** Three clients take turns, `gap` ms apart. The times are rounded down to `step` ms. */
  function table(gap: number, step: number, show: (ms: number) => unknown, unit = "", clients = 3) {
    const rows = Array.from({ length: 60 }, (_, i) => {
      const times = [i, i + 0.5].map((turn) => show(step * Math.floor((turn * gap) / step)));
      return [i % clients, i % 2 ? "read" : "write", i >> 1, ...times].join();
    });
    return fileWith([`process,f,value,start${unit},end${unit}`, ...rows].join("\n"));
  }

  it.each<[string, number, Parameters<typeof table>]>([
    ["all equal", 2, [1, 1e9, () => "1.74082E+12"]],
    ["dates in minutes", 2, [5_000, 60_000, iso]],
    ["dates in seconds, of which few tie", 2, [900, 1_000, iso]],
    ["seconds since 1970", 2, [200, 1_000, (ms) => (EPOCH + ms) / 1_000]],
    ["tenths of seconds since 1970", 2, [20, 100, (ms) => (EPOCH + ms + 100) / 1_000]],
    ["seconds without a unit", 2, [200, 1_000, (ms) => ms / 1_000]],
    ["seconds, of one client", 0, [200, 1_000, iso, "", 1]],
    ["seconds, of operations that are far apart", 0, [3_000, 1_000, iso]],
    ["milliseconds since 1970, of fast operations", 0, [0.2, 1, (ms) => EPOCH + ms]],
    ["named milliseconds, of fast operations", 0, [0.2, 1, (ms) => ms, "_ms"]],
    ["milliseconds without a unit, of which some tie", 0, [1.1, 1, (ms) => ms]],
  ])("%s: exit code %d", async (_, expected, shape) => {
    const { code, text } = await faultline("check", table(...shape));
    expect([code, text.includes("too coarse")], text).toEqual([expected, expected === 2]);
  });

  it("still prove a violation, and stay unknown in an export", async () => {
    const rows = `process,f,value,start_s,end_s\n0,write,1,0,0\n1,write,2,1,1\n`;
    expect(await code(fileWith(`${rows}2,read,2,1,1\n2,read,1,2,2\n`))).toBe(1);
    for (const format of ["edn", "jsonl"]) {
      const { text } = await faultline("export", fileWith(`${rows}2,read,1,1,1\n`), "--format", format);
      expect(await code(fileWith(text))).toBe(2);
    }
  });

  it("matter only for a level of transactions that needs an order", async () => {
    const values = [[["append", "x", 1]], [["r", "x", []]]];
    const file = fileWith(jsonLines(values.map((value, process) => ({ process, value, start: 1, end: 1 }))));
    expect(await code(file, "--model", "list-append")).toBe(2);
    expect(await code(file, "--model", "list-append", "--consistency", "serializable")).toBe(0);
  });
});

describe("formats", () => {
  it.each(
    Object.entries({
      CSV: (list) => ["process,type,f,value", ...rows(list, ",")].join("\n"),
      "a spreadsheet's CSV": (list) =>
        ["\ufeffMy test", "Client;Status;Op;Value", ...rows(list, ";")].join("\r\n"),
      "CSV with a start and an end": (list) =>
        `op,value,start,end\nread,${list.at(-1)?.value},50,60\nwrite,2,30,40\nwrite,1,10,20\n`,
      gzip: (list) => gzipSync(jsonLines(list)),
      "UTF-16": (list) => Buffer.from(`\ufeff${jsonLines(list)}`, "utf16le"),
      "history.txt": (list) => printed(list),
      "jepsen.log": log,
    } satisfies Record<string, (list: Events) => string | Uint8Array>),
  )("%s", async (_, write) => {
    expect(await code(fileWith(write(register(2))))).toBe(0);
    expect(await faultline("check", fileWith(write(register(1))))).toEqual({
      code: 1,
      text: expect.stringContaining("stale read"),
    });
  });

  it("says of a table which value is text among numbers", async () => {
    const table = (value: string) => fileWith(`op;value;start;end\nwrite;2.5;1;2\nread;${value};3;4\n`);
    expect((await faultline("check", table("2,5"))).text).toContain('such as "2,5" in line 3');
    expect((await faultline("check", table("2.5"))).text).not.toContain("read as text");
  });

  it.each([
    ["a start", "write;1;900;950\nwrite;2;1.100;1.200", /:3: 1\.100 is ambiguous.*1100/],
    ["an end that seems to precede its start", "write;1;900;1.100", /:2: 1\.100 is ambiguous/],
    ["a value", "write;1.100;1;2\nread;1100;3;4", /:2: 1\.100 is ambiguous/],
    ["a time with a comma", "write;1;900;1,100", /"1,100"; a separator may mark decimals or thousands/],
  ])("names the cause of an ambiguous number in %s", async (_, rows, cause) => {
    const ended = await faultline("check", fileWith(`op;value;start;end\n${rows}\n`));
    expect(ended).toEqual({ code: 254, text: expect.stringMatching(cause) });
  });

  it("takes a point for a decimal point if another number or the commas show that", async () => {
    expect(await code(fileWith("op;value;start;end\nwrite;1;1.100;1.200\nread;1;1.25;2\n"))).toBe(0);
    expect(await code(fileWith("op,value,start,end\nwrite,1,1.100,1.200\nread,1,1.250,2\n"))).toBe(0);
  });

  it("names the line ends of a file that seems to be one line", async () => {
    const file = fileWith(jsonLines(register(1)).replaceAll("\n", "\r"));
    expect(await faultline("check", file)).toEqual({ code: 254, text: expect.stringContaining("line feed") });
  });

  it("refuses a row with more cells than names, and gzip that is damaged", async () => {
    expect(await faultline("check", fileWith("process,type,f,value\n0,invoke,cas,[1,2]\n"))).toEqual({
      code: 254,
      text: expect.stringMatching(/:2: has 5 cells under 4 names/),
    });
    const damaged = gzipSync(jsonLines(register(1))).fill(0xff, 12, 30);
    expect(await faultline("check", fileWith(damaged))).toEqual({
      code: 254,
      text: expect.stringMatching(/gzip/),
    });
  });
});

describe("stores", () => {
  it("reads the latest test, by its most complete file, and says so", async () => {
    const store = folderWith({
      "kv/20250301T090000.000Z/history.txt": printed(register(2)),
      "kv/20250302T090000.000Z/history.edn": edn(register(1)),
      "kv/20250302T090000.000Z/jepsen.log": log(register(2)),
    });
    expect(await faultline("check", store)).toEqual({
      code: 1,
      text: expect.stringContaining("Only the latest of the 2 tests"),
    });
    expect(await code(join(store, "kv/20250301T090000.000Z"))).toBe(0);
  });

  it("takes the model from Maelstrom's log", async () => {
    const history = edn(events(["add", 1], ["read", null, 0], ["read", null, 1], ["read", null, 1]));
    const options = "INFO [main] jepsen.core: Running test maelstrom.core\n :workload :g-counter\n";
    expect(await code(folderWith({ "history.edn": history }))).toBe(1);
    expect(await code(folderWith({ "history.edn": history, "jepsen.log": options }))).toBe(0);
  });
});

describe("a history of writes alone", () => {
  const writes: Record<string, (n: number) => Call> = {
    "list-append": (n) => ["txn", [["append", "x", n]]],
    "rw-register read-committed read-atomic causal-consistency multi-register": (n) => [
      "txn",
      [["w", "x", n]],
    ],
    "register cas-register kv-register causal-register sequential watch-log": (n) => ["write", n],
    "versioned-register": (n) => ["write", [null, n]],
    "long-fork": (n) => ["write", [["w", n, 1]]],
    "set g-set causal-reverse linearizable-set counter pn-counter linearizable-counter": (n) => ["add", n],
    broadcast: (n) => ["broadcast", n],
    "queue total-queue fifo-queue unordered-queue": (n) => ["enqueue", n],
    stack: (n) => ["push", n],
    kv: (n) => ["append", `${n}`],
    "bank overdraft-bank": (n) => ["transfer", { from: 0, to: 1, amount: n }],
  };
  it.each(
    Object.entries(writes).flatMap(([models, write]) => models.split(" ").map((model) => ({ model, write }))),
  )("is unknown for $model", async ({ model, write }) => {
    expect(await code(fileOf(write(1), write(2)), "--model", model)).toBe(2);
  });

  it.each([
    ["versioned-register", ["write", [null, 7], [1, 7]]],
    ["linearizable-set", ["add", 7, true]],
  ] as [string, Call][])("is valid for %s if the writes have results", async (model, write) => {
    expect(await code(fileOf(write), "--model", model)).toBe(0);
  });
});

describe("--init", () => {
  type Row = [init: unknown, ...calls: Call[]];
  const value: Row = [7, ["read", null, 7], ["write", 1]];
  const sum: Row = [7, ["add", 1], ["read", null, 8]];
  const set: Row = [[7], ["add", 1], ["read", null, [1, 7]]];
  const queue: Row = [[7], ["enqueue", 1], ["dequeue", null, 7], ["dequeue", null, 1]];
  const drained: Row = [...queue, ["drain", null, []]];
  const txn = (read: number): Call => ["txn", [["r", "x", null]], [["r", "x", read]]];
  const transactions: Row = [7, txn(7), ["txn", [["w", "x", 1]]], txn(1)];
  /** Each history is valid with its initial value only. */
  const cases: Record<string, Row> = {
    register: value,
    "cas-register": value,
    "kv-register": value,
    "versioned-register": [7, ["read", [null, null], [null, 7]]],
    "multi-register": [{ x: 7 }, txn(7)],
    set,
    "g-set": set,
    "causal-reverse": [[7], ["add", 1], ["read", null, [1]]],
    "linearizable-set": set,
    broadcast: [[7], ["broadcast", 1], ["read", null, [1, 7]]],
    counter: sum,
    "pn-counter": sum,
    "linearizable-counter": sum,
    queue: [
      [7],
      ["enqueue", 1],
      ["enqueue", 2],
      ["dequeue", null, 1],
      ["dequeue", null, 2],
      ["dequeue", null, 7],
    ],
    "total-queue": drained,
    "fifo-queue": queue,
    "unordered-queue": queue,
    stack: [[7], ["pop", null, 7]],
    "rw-register": transactions,
    "read-committed": transactions,
    "read-atomic": transactions,
    "causal-consistency": transactions,
    kv: ["a", ["append", "b"], ["get", null, "ab"]],
    bank: [{ a: 4, b: 4 }, ["transfer", { from: "a", to: "b", amount: 1 }], ["read", null, { a: 3, b: 4 }]],
    "overdraft-bank": [8, ["transfer", { from: "a", to: "b", amount: 5 }], ["read", null, { a: -1, b: 8 }]],
    etcd: [7, ["put", { key: "a", value: "x" }, { revision: 8 }]],
  };
  /** Those that only the initial value shows to be wrong. */
  const refuted = ["causal-reverse", "queue", "bank", "overdraft-bank"];

  const revisioned = (balances: number[]) => ({
    revision: 9,
    accounts: { ...balances.map((balance) => ({ balance, revision: 9, version: 2 })) },
  });
  describe.each(["bank", "overdraft-bank"])("gives %s the balance of each account", (model) => {
    it.each([
      [{ from: 0, to: 1, amount: 1 }, [5, 3], { 0: 6, 1: 2 }, { 0: 4, 1: 4 }],
      [{ from: 1, to: 0, amount: -1 }, [5, 3], { 0: 6, 1: 2 }, { 0: 4, 1: 4 }],
      [{ from: 0, to: 1, amount: 1 }, [7, 1], { 0: 8 }, { 1: 8 }],
    ])("with %j before a read of %j", async (transfer, read, right, wrong) => {
      const moved = { revision: 9, balances: { ...read } };
      for (const [reply, balances] of [
        [transfer, { ...read }],
        [moved, revisioned(read)],
      ]) {
        const words = [
          fileOf(["transfer", transfer, reply], ["read", null, balances]),
          "-m",
          model,
          "--init",
        ];
        expect(await code(...words, JSON.stringify(right))).toBe(0);
        expect(await faultline("check", ...words, JSON.stringify(wrong))).toEqual({
          code: 1,
          text: expect.stringMatching(/unexplained balance/i),
        });
      }
    });
  });

  it.each(specifications.flatMap(({ name, init }) => (init === undefined ? [] : [name])))(
    "decides the verdict of %s",
    async (model) => {
      const [init, ...calls] = cases[model] as Row;
      const words = [fileOf(...calls), "--model", model];
      const [without, given] = [await code(...words), await code(...words, "--init", JSON.stringify(init))];
      if (refuted.includes(model)) expect([without === 1, given]).toEqual([false, 1]);
      else {
        const isOpen = model.endsWith("register") || cases[model] === transactions;
        expect([without, given, await code(...words, "--init", "null")]).toEqual([isOpen ? 2 : 1, 0, 1]);
        expect((await faultline("check", ...words)).text).toMatch(
          isOpen ? /\(--init null\).*\(--init \S*7/ : /assumed an empty start/,
        );
      }
    },
  );

  it("is left open for each register of a transaction, and for a 0 that is also written", async () => {
    const steps = (...list: unknown[]): Call => ["txn", list];
    const file = fileOf(
      steps(["w", "z", 1], ["r", "x", 5], ["r", "e", null]),
      steps(["r", "y", 0], ["r", "z", 1]),
      steps(["w", "y", 0]),
    );
    expect(await faultline("check", file, "-m", "multi-register", "--nil", "empty")).toEqual({
      code: 2,
      text: expect.stringContaining(`(--init '{"x":5,"y":0}')`),
    });
    expect(await code(fileOf(["cas", [7, 1]], ["read", null, 1]))).toBe(2);
  });

  it("is left open for keys that began with different values, unless a key is invalid all the same", async () => {
    const keyed = (key: string, ...calls: Call[]) => events(...calls).map((each) => ({ ...each, key }));
    const codes = [];
    for (const last of [1, 6]) {
      const list = [
        ...keyed("a", ["read", null, 5]),
        ...keyed("b", ["read", null, 6], ["write", 1], ["read", null, last]),
      ];
      codes.push(await code(fileWith(jsonLines(list)), "-m", "register"));
    }
    const mixed = [...keyed("a", ["read", null, 5]), ...keyed("b", ["read", null, 5]), ...register(1)];
    codes.push(await code(fileWith(jsonLines(mixed)), "-m", "register"));
    expect(codes).toEqual([2, 1, 1]);
  });

  it("is left open if it is also written, but not against the record of a test", async () => {
    const read = events(["read", null, 7]);
    const failed = events(["write", 7]).map((each, i) => (i === 1 ? { ...each, type: "fail" } : each));
    const recorded = read.map((each, i) =>
      i === 0 ? { ...each, "faultline/origin": { model: "register" } } : each,
    );
    const codes = [];
    for (const list of [read, [...read, ...events(["write", 7])], [...failed, ...read], recorded])
      codes.push(await code(fileWith(jsonLines(list)), "-m", "register"));
    expect(codes).toEqual([2, 2, 2, 1]);
  });

  it("does not excuse a read of a failed write in Jepsen's formats, also after an export", async () => {
    const list = events(["write", 7], ["read", null, 7]).map((each, i) =>
      i === 1 ? { ...each, type: "fail" } : each,
    );
    expect(await faultline("check", fileWith(edn(list)))).toEqual({
      code: 1,
      text: expect.stringMatching(/assumes that registers begin as nil or 0.*--init 7/),
    });
    for (const [text, format, expected] of [
      [edn(list), "jsonl", 1],
      [jsonLines(list), "edn", 2],
    ] as const) {
      const exported = await faultline("export", fileWith(text), "--format", format);
      expect(await code(fileWith(exported.text))).toBe(expected);
    }
  });

  it("is left open if only a refused compare-and-set shows it, and for text that is never appended to", async () => {
    expect(await code(fileOf(["cas", [null, 1], false]), "-m", "cas-register")).toBe(2);
    expect(await code(fileOf(["get", null, "a"], ["put", "a"]), "-m", "kv")).toBe(2);
  });

  it("is left open for transactions whose registers began with different values", async () => {
    const reads = (x: number): Call => [
      "txn",
      [
        ["r", "x", x],
        ["r", "y", 6],
      ],
    ];
    const check = (x: number) =>
      faultline("check", fileOf(reads(5), ["txn", [["w", "x", 6]]], reads(x)), "-m", "rw-register");
    expect(await check(6)).toEqual({ code: 2, text: expect.stringContaining("x held 5, y held 6") });
    expect((await check(5)).code).toBe(1);
    const rewritten = fileOf(reads(5), ["txn", [["w", "x", 5]]]);
    expect(await faultline("check", rewritten, "-m", "rw-register")).toEqual({
      code: 1,
      text: expect.stringContaining("assumed that no register began"),
    });
    expect(await code(rewritten, "-m", "multi-register")).toBe(2);
  });

  it("has a version, which is named if no change explains the first version", async () => {
    const check = (first: number) => {
      const versions = [first, first].map((version): Call => ["write", [null, 5], [version, 5]]);
      return faultline("check", fileOf(...versions), "-m", "versioned-register");
    };
    expect((await check(7)).text).toContain("no earlier change explains the first version, 7");
    expect(await check(1)).toEqual({ code: 1, text: expect.not.stringContaining("first version") });
  });

  it("is named if a read has a value that nobody wrote, and not otherwise", async () => {
    const stale: Call[] = [
      ["write", 1],
      ["write", 2],
      ["read", null, 1],
    ];
    expect((await faultline("check", fileOf(["read", null, 7], ...stale))).text).toContain(
      "assumed an empty start",
    );
    expect((await faultline("check", fileOf(...stale))).text).not.toContain("--init");
  });

  it("is refused where it has no meaning, or the wrong shape", async () => {
    const lock = await faultline("check", fileOf(["acquire", null]), "--init", "1");
    expect(lock).toEqual({ code: 254, text: "--init: model mutex has no initial value; leave it out" });
    const counter = await faultline("check", fileOf(["add", 1]), "-m", "counter", "--init", "[1]");
    expect(counter).toEqual({ code: 254, text: "--init: model counter begins with number, not [1]" });
  });
});

describe("an ok read of nil", () => {
  const lost = [...register(2), ...events(["read", null])];

  it("leaves the verdict unknown if it depends on its meaning, until a flag settles it", async () => {
    const file = fileWith(edn(lost));
    expect(await faultline("check", file)).toEqual({ code: 2, text: expect.stringContaining("--nil empty") });
    expect([await code(file, "--nil", "empty"), await code(file, "--nil", "unknown")]).toEqual([1, 0]);
  });

  it("does not where both meanings agree", async () => {
    expect(await code(fileWith(edn([...events(["read", null]), ...register(2)])))).toBe(0);
    expect(await code(fileWith(edn([...register(1), ...events(["read", null])])))).toBe(1);
  });

  it.each(["edn", "jsonl"])("keeps its meaning in an export as %s", async (format) => {
    const journal = jsonLines(lost.map((event, index) => ({ index, time: index, ...event })));
    for (const [text, flags, expected] of [
      [journal, [], 1],
      [edn(lost), [], 2],
      [edn(lost), ["--nil", "unknown"], 0],
    ] as const) {
      const exported = await faultline("export", fileWith(text), "--format", format, ...flags);
      expect(await code(fileWith(exported.text))).toBe(expected);
    }
  });
});

describe("export", () => {
  it.each(["edn", "jsonl"])("as %s keeps keys, and values that look like keys", async (format) => {
    const keyed = (key: string, ...calls: Call[]) => events(...calls).map((event) => ({ ...event, key }));
    for (const [list, expected] of [
      [[...keyed("a", ["write", 1]), ...keyed("b", ["write", 2]), ...keyed("a", ["read", null, 1])], 0],
      [events(["write", [1, 1]], ["write", [2, 2]], ["read", null, [1, 1]]), 1],
    ] as const) {
      const file = fileWith(jsonLines(list));
      const exported = fileWith((await faultline("export", file, "--format", format)).text);
      expect([await code(file), await code(exported)]).toEqual([expected, expected]);
    }
  });
});

describe("models", () => {
  it("echo", async () => {
    expect(await code(fileOf(["echo", "a", { type: "echo_ok", echo: "a" }]))).toBe(0);
    expect(await faultline("check", fileOf(["echo", "a", { echo: "b" }]))).toEqual({
      code: 1,
      text: expect.stringContaining("wrong echo"),
    });
  });

  it("broadcast lets a message be listed twice, and reads of nothing prove nothing", async () => {
    expect(await code(fileOf(["broadcast", 1], ["read", null, [1, 1]]))).toBe(0);
    expect(await faultline("check", fileOf(["read", null, []]))).toEqual({
      code: 2,
      text: expect.stringContaining("model broadcast"),
    });
  });

  it("kv-register", async () => {
    const reading = (read: number | null) =>
      faultline(
        "check",
        fileOf(["put", 1], ["cas", [1, 2]], ["get", null, 2], ["delete", null], ["get", null, read]),
      );
    expect(await reading(null)).toEqual({ code: 0, text: expect.stringContaining("model kv-register") });
    expect((await reading(2)).code).toBe(1);
  });

  it("a lock whose lease ran out is no mutex with two holders", async () => {
    const twice = (leaseMs: number) =>
      events(["acquire", null, { token: 1, leaseMs }], ["acquire", null, { token: 2, leaseMs }]).map(
        (event, index) => ({ index, time: index * 1e9, ...event }),
      );
    expect(await code(fileWith(jsonLines(twice(1_500))))).toBe(0);
    expect(await code(fileWith(jsonLines(twice(9_000))))).toBe(1);
  });

  const written = { a: 1, b: 2 };
  const read = (value: unknown): Call => ["txn", [["r", "x", null]], [["r", "x", value]]];
  it.each<[string, (value: object) => Call[]]>([
    [
      "register",
      (value) => [
        ["write", written],
        ["read", null, value],
      ],
    ],
    ["rw-register", (value) => [["txn", [["w", "x", written]]], read(value)]],
    ["read-atomic", (value) => [["txn", [["w", "x", written]]], read(value)]],
    ["list-append", (value) => [["txn", [["append", "x", written]]], read([value])]],
    [
      "kafka",
      (value) => [
        ["send", [["send", "x", written]], [["send", "x", [0, written]]]],
        ["poll", [["poll"]], [["poll", { x: [[0, value]] }]]],
      ],
    ],
  ])("%s ignores the order of a map's keys", async (model, calls) => {
    expect(await code(fileOf(...calls({ b: 2, a: 1 })), "-m", model)).toBe(0);
    expect(await code(fileOf(...calls({ b: 1, a: 2 })), "-m", model, "--init", "null")).toBe(1);
  });
});

describe("report FILE", () => {
  const page = async (list: readonly object[]) => {
    const file = fileWith(jsonLines(list));
    expect(await faultline("report", file)).toEqual({ code: 0, text: `${file}.html\n` });
    return readFileSync(`${file}.html`, "utf8");
  };

  it("shows the witness, no plan, and says when the times are not the history's", async () => {
    const untimed = await page(register(1));
    expect(untimed).toContain("Client 0 read 1 after client 1 wrote 2");
    expect(untimed).not.toContain('id="plan"');
    expect(untimed).toContain("The history has no times");
    const timed = await page(register(1).map((event, i) => ({ ...event, time: 10 * i })));
    expect(timed).not.toContain("The history has no times");
  });

  it("never overwrites the history", async () => {
    const file = fileWith(jsonLines(register(1)));
    expect((await faultline("report", file, "--page", file)).code).toBe(254);
    expect(readFileSync(file, "utf8")).toBe(jsonLines(register(1)));
  });
});

describe("the headline", () => {
  const stale = () => fileWith(jsonLines(register(1)));

  it("follows the verdicts, with the anomaly's standard name and values", async () => {
    const { code, text } = await faultline("check", stale());
    expect(code).toBe(1);
    expect(text.trimEnd().split("\n").at(-1)).toMatch(/^INVALID {2}Stale read: .*\b1\b.*\b2$/);
  });

  it("is not in JSON, nor in the output for a valid history", async () => {
    const { text } = await faultline("check", stale(), "--json");
    expect(Object.keys(JSON.parse(text))).toEqual(["validity", "about", "verdicts", "scope"]);
    expect((await faultline("check", fileWith(jsonLines(register(2))))).text).not.toContain("INVALID");
  });
});

describe("--json", () => {
  it("leaves the history to the command, and takes a file after it", async () => {
    const history = fileWith(jsonLines(register(1)));
    expect(JSON.parse((await faultline("check", "--json", history)).text).validity).toBe("invalid");
    await faultline("check", history, "--json", `${history}.json`);
    expect(JSON.parse(readFileSync(`${history}.json`, "utf8")).validity).toBe("invalid");
    expect(await code(history, "--json", history)).toBe(254);
  });
});

it("reads --budget as a time, and a bare number as steps", async () => {
  // Concurrent writes of the same values leave the order to a search.
  const calls = (type: string) =>
    [1, 2, 1, 2, 1, 2].map((value, process) => ({ process, type, f: process < 4 ? "write" : "read", value }));
  const file = fileWith(jsonLines([...calls("invoke"), ...calls("ok")]));
  const codes = [];
  for (const limit of ["--budget 1", "--steps 1", "--budget 1s", "--budget 1s --steps 1"])
    codes.push(await code(file, ...limit.split(" ")));
  expect(codes).toEqual([2, 2, 0, 2]);
});

describe("the guess of a model", () => {
  const tokens = (...last: number[]): Call[] =>
    last.flatMap(
      (digit) =>
        [
          ["acquire", null, `900719925474099${digit}`],
          ["release", null],
        ] as Call[],
    );
  it.each<[string, Call[]]>([
    [
      "model multi-register, as",
      [
        ["txn", [["write", "x", 1]]],
        ["txn", [["read", "x", null]], [["read", "x", 1]]],
      ],
    ],
    ["workload append, as its functions are txn", [["txn", [["r", "x", null]]]]],
    [
      "model counter, as",
      [
        ["add", 1],
        ["add", 1],
      ],
    ],
    [
      "model set, as",
      [
        ["add", 1],
        ["add", 2],
      ],
    ],
  ])("says %s", async (said, calls) => {
    expect((await faultline("check", fileOf(...calls))).text).toContain(said);
  });

  it("names no model if only the nemesis has acted", async () => {
    const file = fileWith(jsonLines([{ process: "nemesis", type: "info", f: "start", value: null }]));
    expect(await faultline("check", file)).toEqual({
      code: 2,
      text: expect.stringContaining("no client did anything"),
    });
  });

  it("reads fencing tokens on both sides of 2^53", async () => {
    const check = (...last: number[]) => {
      const text = jsonLines(events(...tokens(...last)).map((event) => ({ ...event, process: 0 })));
      return faultline("check", fileWith(text.replaceAll(/"(\d{16})"/g, "$1")), "--model", "fenced-mutex");
    };
    expect((await check(1, 2, 3)).code).toBe(0);
    expect(await check(1, 3, 2)).toEqual({ code: 1, text: expect.stringContaining("9007199254740993") });
  });
});
