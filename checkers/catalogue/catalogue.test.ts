/** Histories as Jepsen's workloads record them: told by their functions, and checked as meant. */
import { describe, expect, it } from "vitest";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { specifications } from "./catalogue.ts";
import { guess, mismatch } from "./recognition.ts";

function verdictOf(model: string, text: string, nilIsUnknown = true) {
  const specification = specifications.find(({ name }) => name === model);
  return specification?.checker({ nilIsUnknown, init: null }).check(parseHistory(text), new Budget(10_000));
}

const transfer =
  '0 invoke transfer {"from":0,"to":1,"amount":5}\n0 ok transfer {"from":0,"to":1,"amount":5}\n';
const revisioned = (a: number, b: number, version: number) =>
  `1 invoke read\n1 ok read {"revision":9,"accounts":{"a":{"balance":${a},"revision":2,"version":1},"b":{"balance":${b},"revision":${version + 1},"version":${version}}}}\n`;

const elected = (process: number, term: number) =>
  `${process} invoke campaign {"ttl":9,"value":${term}}\n${process} ok campaign {"term":${term},"revision":${term},"ttl":9,"renewed":0}\n`;
const held = (process: number, fence: number) =>
  `${process} invoke acquire {"ttl":9}\n${process} ok acquire {"lease":"${fence}","ownership":"k${fence}","fence":${fence},"ttl":9,"renewed":0}\n`;

describe("a history of any origin", () => {
  it.each([
    [
      "bank",
      "bank",
      `${transfer}1 invoke read\n1 ok read {"0":5,"1":15}\n1 invoke read\n1 ok read {"0":9,"1":12}`,
      "wrong total",
    ],
    ["bank", "accounts that nobody moves money on", '1 invoke read\n1 ok read {"a":-1}', "negative balance"],
    [
      "long-fork",
      "a long fork",
      '1 invoke read [["r",0,null],["r",1,null]]\n1 ok read [["r",0,1],["r",1,null]]\n2 invoke read [["r",0,null],["r",1,null]]\n2 ok read [["r",0,null],["r",1,1]]',
      "long fork",
    ],
    ["bank", "bank with revisions", transfer + revisioned(5, 15, 1) + revisioned(5, 16, 2), "wrong total"],
    [
      "versioned-register",
      "registers as Jepsen's test of etcd records them",
      "0 invoke write [null,1]\n0 ok write [1,1]\n0 invoke cas [null,[1,2]]\n0 ok cas [2,[1,2]]\n1 invoke read [null,null]\n1 ok read [1,2]",
      "nonlinearizable history",
    ],
    [
      "counter",
      "counter",
      "0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read 2",
      "value above the bounds",
    ],
    [
      "broadcast",
      "messages",
      "0 invoke broadcast 1\n0 ok broadcast 1\n1 invoke read\n1 ok read []\n0 invoke broadcast 2\n0 ok broadcast 2\n1 invoke read\n1 ok read [1]",
      "lost element",
    ],
    [
      "unique-ids",
      "unique ids",
      "0 invoke generate\n0 ok generate 4\n0 invoke generate\n0 ok generate 4",
      "duplicated id",
    ],
    [
      "total-queue",
      "queue",
      "0 invoke enqueue 1\n0 ok enqueue 1\n1 invoke drain\n1 ok drain []",
      "lost element",
    ],
    [
      "g2",
      "anti-dependencies",
      "0 invoke insert(7) [1,null]\n0 ok insert(7) [1,null]\n1 invoke insert(7) [null,2]\n1 ok insert(7) [null,2]",
      "write skew",
    ],
    [
      "monotonic",
      "monotonic values",
      "0 invoke inc\n0 ok inc [2,1]\n0 invoke inc\n0 ok inc [3,2]\n1 invoke read\n1 ok read [4,1]",
      "value went back",
    ],
    ["election", "elections", `${elected(0, 5)}${elected(1, 6)}`, "two leaders at once"],
    [
      "lease",
      "leases",
      '0 invoke grant {"ttl":5}\n0 ok grant {"lease":"7","ttl":5}\n1 invoke grant {"ttl":5}\n1 ok grant {"lease":"7","ttl":5}\n0 invoke inspect {"lease":"7"}\n0 ok inspect {"ttl":5,"keys":[]}',
      "lease id given twice",
    ],
    [
      "lock",
      "a lock on leases",
      `${held(0, 5)}${held(1, 6)}0 invoke increment {"think":0}\n0 info increment {"think":0} ! timeout`,
      "two holders at once",
    ],
    [
      "registry",
      "a registry",
      '1 invoke list {"settled":false}\n1 ok list {"revision":2,"term":1,"ids":[4]}\n0 invoke register {"id":3,"ttl":5}\n0 ok register {"revision":3,"ttl":5,"term":1}',
      "entry from nowhere",
    ],
    [
      "config",
      "a configuration",
      '0 invoke update {"token":1}\n0 ok update {"version":1}\n0 invoke update {"token":2}\n0 ok update {"version":2}\n1 invoke read\n1 ok read [{"version":1,"token":1},{"version":2,"token":2}]',
      "mixed configuration",
    ],
    [
      "replica",
      "hashes of members",
      '1@n1 invoke hash {"revision":7}\n1@n1 ok hash {"hash":1,"compactRevision":0}\n2@n2 invoke hash {"revision":7}\n2@n2 ok hash {"hash":2,"compactRevision":0}',
      "replicas differ",
    ],
    [
      "snapshot",
      "backups",
      '0 invoke backup {"id":1}\n0 ok backup {"revision":5,"entries":[{"key":"a","value":1,"modRevision":4,"createRevision":4,"version":1}]}\n0 invoke restore {"id":1}\n0 ok restore {"revision":6,"entries":[]}\n0 invoke verify {"id":1}\n0 ok verify {"revision":6,"entries":[]}',
      "key lost in restore",
    ],
  ])("is taken for %s: %s", (model, _, text, anomaly) => {
    expect(guess(parseHistory(text))?.name).toBe(model);
    expect(verdictOf(model, text)?.anomalies.map(({ name }) => name)).toEqual([anomaly]);
  });

  it("is checked against the named model, where its functions say too little", () => {
    const forked =
      '1 invoke read [["r",0,null],["r",1,null]]\n1 ok read [["r",0,1],["r",1,null]]\n2 invoke read [["r",0,null],["r",1,null]]\n2 ok read [["r",0,null],["r",1,1]]';
    expect(verdictOf("long-fork", forked)?.validity).toBe("invalid");
    expect(verdictOf("sequential", '1 invoke read(k)\n1 ok read(k) ["k_2",null,"k_0"]')?.validity).toBe(
      "invalid",
    );
    const reversed = "0 invoke add 1\n0 ok add 1\n0 invoke add 2\n0 ok add 2\n1 invoke read\n1 ok read [2]";
    expect(verdictOf("causal-reverse", reversed)?.validity).toBe("invalid");
  });

  it("may have reads that lag behind, if it is said so", () => {
    const set = (last: string) =>
      `0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read []\n1 invoke read\n1 ok read ${last}`;
    expect(verdictOf("set", set("[1]"))?.validity).toBe("invalid");
    expect(verdictOf("g-set", set("[1]"))?.validity).toBe("valid");
    expect(verdictOf("g-set", set("[]"))?.validity).toBe("invalid");
    const counter = (last: number) => set(`${last}`).replace("[]", "0");
    expect(verdictOf("counter", counter(1))?.validity).toBe("invalid");
    expect(verdictOf("pn-counter", counter(1))?.validity).toBe("valid");
    expect(verdictOf("pn-counter", counter(0))?.validity).toBe("invalid");
    expect(verdictOf("pn-counter", counter(1))?.notCompared).toMatchObject([
      { what: "reads before the final reads" },
    ]);
  });

  it.each([
    ["g-set", "[1]", "[1,2]"],
    ["pn-counter", "1", "3"],
  ])(
    "keeps in the final reads of %s an add of unknown outcome, once it was read",
    (model, without, whole) => {
      const adds = "0 invoke add 1\n0 ok add 1\n2 invoke add 2\n2 info add ! timed out\n";
      const inTurn = (first: string, second: string) =>
        verdictOf(model, `${adds}1 invoke read\n1 ok read ${first}\n0 invoke read\n0 ok read ${second}`);
      expect(inTurn(whole, without)?.validity).toBe("invalid");
      expect(inTurn(without, whole)?.validity).toBe("valid");
      const together = `${adds}1 invoke read\n0 invoke read\n1 ok read ${whole}\n0 ok read ${without}`;
      expect(verdictOf(model, together)?.validity).toBe("valid");
    },
  );

  it.each(["counter", "pn-counter", "linearizable-counter"])("may have fractions that %s rounds", (model) => {
    const validityOf = (amounts: number[], ...reads: number[]) =>
      verdictOf(
        model,
        [
          ...amounts.map((amount) => `0 invoke add ${amount}\n0 ok add ${amount}`),
          ...reads.map((read, i) => `${i + 1} invoke read\n${i + 1} ok read ${read}`),
        ].join("\n"),
      )?.validity;
    expect(validityOf([0.1, 0.2, 0.3], 0.1 + 0.2 + 0.3, 0.6)).toBe("valid");
    expect(validityOf([0.1, 0.2, -0.3], 0)).toBe("valid");
    expect(validityOf([0.1, 0.7], 0.8)).toBe("valid");
    expect(validityOf([0.1, 0.2, 0.3], 0.5999999)).toBe("invalid");
    expect(validityOf([1e-12, 2e-12], 2e-12)).toBe("invalid");
    expect(validityOf([2 ** 52, 1], 2 ** 52)).toBe("invalid");
  });

  it("is not checked by a model that its values are not of", () => {
    const counter = specifications.find(({ name }) => name === "counter") as (typeof specifications)[0];
    const history = parseHistory('0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read {"a":1}');
    expect(mismatch(counter, history)).toBe(
      'event 3: read answers {"a":1}, where model counter has number | null',
    );
    expect(guess(history)).toBeUndefined();
    expect(mismatch(counter, parseHistory("0 invoke jump"))).toBe(
      "model counter has no function jump; it has add, read",
    );
  });

  it("may have reads that are ok and tell nothing", () => {
    const unread = "0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read\n1 invoke read\n1 ok read ";
    expect(verdictOf("set", `${unread}[1]`)?.validity).toBe("valid");
    expect(verdictOf("counter", `${unread}1`)?.validity).toBe("valid");
    // Nor was the one before it the last.
    const lagging = "0 invoke add 1\n0 ok add 1\n1 invoke read\n1 ok read 0\n1 invoke read\n1 ok read\n";
    expect(verdictOf("pn-counter", `${lagging}2 invoke read\n2 ok read 1`)?.validity).toBe("valid");
    const got = '0 invoke get\n0 ok get\n0 invoke put "x"\n0 ok put\n0 invoke get\n0 ok get';
    expect(verdictOf("kv", got)?.validity).toBe("valid");
    expect(verdictOf("kv", got, false)?.validity).toBe("invalid");
    expect(verdictOf("kv", got.replace('put "x"', 'put ""'), false)?.validity).toBe("valid");
  });
});
