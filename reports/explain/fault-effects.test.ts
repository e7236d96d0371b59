import { describe, expect, it } from "vitest";
import { faultSpans } from "../../core/history/fault-spans.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { tellCut, tellReset, tellSpan } from "./fault-effects.ts";

const nodes = ["n1", "n2", "n3", "n4", "n5"];

function pairs(text: string): (readonly [string, string])[] {
  return text.split(" ").map((pair) => pair.split(">") as [string, string]);
}

describe("spans", () => {
  it("last from the start to the heal of one fault, also when they overlap", () => {
    const spans = faultSpans(
      parseHistory(`
        1s nemesis invoke start-kill {"target":"one"}
        1s nemesis ok     start-kill {"nodes":["n2"],"effects":{}}
        2s nemesis invoke start-pause {"target":"one"}
        2s nemesis ok     start-pause {"nodes":["n3"],"effects":{}}
        3s nemesis invoke heal-kill
        3s nemesis ok     heal-kill {"back":{},"bites":1}
        4s nemesis invoke heal-pause
        5s nemesis ok     heal-pause {"back":{},"bites":0}
      `),
    );
    expect(
      spans.map(({ fault, from, until, nodes: hit, bites }) => ({ fault, from, until, hit, bites })),
    ).toEqual([
      { fault: "kill", from: 1e9, until: 3e9, hit: ["n2"], bites: 1 },
      { fault: "pause", from: 2e9, until: 5e9, hit: ["n3"], bites: 0 },
    ]);
  });

  it("begin when the moment has come that the fault had to wait for", () => {
    const from = (asked: string): number | undefined =>
      faultSpans(
        parseHistory(`
          1s nemesis invoke start-kill ${asked}
          3s nemesis ok     start-kill {"nodes":["n1"]}
        `),
      )[0]?.from;
    expect(from('{"target":"one","after":{"event":"become-leader"}}')).toBe(3e9);
    expect(from('{"target":"one"}')).toBe(1e9);
  });

  it("end when everything is healed, or with the history", () => {
    const spans = faultSpans(
      parseHistory(`
        1s nemesis invoke start-kill {}
        1s nemesis ok     start-kill {"nodes":["n1"]}
        4s nemesis invoke heal-all
        6s nemesis ok     heal-all {}
        7s nemesis invoke start-pause {}
        7s nemesis ok     start-pause {"nodes":["n1"]}
        9s 0 invoke read
      `),
    );
    expect(spans.map(({ until }) => until)).toEqual([6e9, 9e9]);
  });

  it("end before the wait for a healed cluster to serve", () => {
    const until = (recovered: number | null): number | undefined =>
      faultSpans(
        parseHistory(`
          1s  nemesis invoke start-kill {}
          1s  nemesis ok     start-kill {"nodes":["n1"]}
          4s  nemesis invoke heal-all
          15s nemesis ok     heal-all {"bound":10000000000,"recovered":${recovered}}
        `),
      )[0]?.until;
    expect(until(3e9)).toBe(12e9);
    expect(until(null)).toBe(5e9);
  });

  it("end where a quorum was healed first, if they struck nobody else", () => {
    const until = (effect: string): number | undefined =>
      faultSpans(
        parseHistory(`
          1s nemesis invoke start-pause {}
          1s nemesis ok     start-pause ${effect}
          4s nemesis invoke heal-core
          6s nemesis ok     heal-core {"core":["n1","n2"],"bound":10000000000,"recovered":2000000000}
          9s 0 invoke read
        `),
      )[0]?.until;
    expect(until('{"nodes":["n1"]}')).toBe(4e9);
    expect(until('{"nodes":["n1","n3"]}')).toBe(9e9);
    expect(until("{}")).toBe(9e9);
  });

  it("end at once for what is done when it is answered, and for cuts when their healing begins", () => {
    const until = (did: string): number | undefined =>
      faultSpans(
        parseHistory(
          `
          1s nemesis invoke start-transfer {}
          2s nemesis ok     start-transfer ${did}
          4s nemesis invoke heal-transfer
          6s nemesis ok     heal-transfer {"bites":1}
        `.replaceAll("transfer", did.includes("cut") ? "partition" : "transfer"),
        ),
      )[0]?.until;
    expect(until('{"to":"n2"}')).toBe(2e9);
    expect(until('{"cut":["n1>n2"]}')).toBe(4e9);
  });

  it("tell how far a wall clock was off, and that it jumps when it is set right", () => {
    const words = (did: string): (string | undefined)[] => {
      const [span] = faultSpans(
        parseHistory(`
          1s nemesis invoke start-clock {}
          1s nemesis ok     start-clock ${did}
        `),
      );
      return [tellSpan(span!, nodes), tellReset(span!)];
    };
    expect(words('{"kind":"jump-back","nodes":["n1"],"offsets":{"n1":-7000000000}}')).toEqual([
      "on n1 the wall clock was 7.0 s behind",
      "when it was set right, it jumped ahead by as much",
    ]);
    expect(
      words('{"kind":"jump-forward","nodes":["n1","n2"],"offsets":{"n1":5000000,"n2":5000000}}'),
    ).toEqual([
      "on n1 and n2 the wall clock was 5.0 ms ahead",
      "when it was set right, it jumped back by as much",
    ]);
    expect(words('{"kind":"drift","nodes":["n1"],"rate":1.03}')).toEqual([
      "on n1 the clock ran at 1.03 times its true speed",
      undefined,
    ]);
  });

  it("name the victims, also those that only the heal could name", () => {
    const spans = faultSpans(
      parseHistory(`
        1s nemesis invoke start-restart {}
        1s nemesis ok     start-restart {"downMs":5}
        2s nemesis invoke heal-restart
        2s nemesis ok     heal-restart {"struck":["n2","n4","n2"],"bites":3}
        3s nemesis invoke start-restart {}
        3s nemesis ok     start-restart {"downMs":5}
        4s nemesis invoke heal-all
        4s nemesis ok     heal-all {}
      `),
    );
    expect(spans.map((span) => tellSpan(span, nodes))).toEqual([
      "n2 and n4 were killed and started again within milliseconds",
      "nodes were killed and started again within milliseconds",
    ]);
  });

  it("tell of a fault that waits for its moment whom it struck and when, or whom it might", () => {
    const words = (healed: string): string =>
      tellSpan(
        faultSpans(
          parseHistory(`
            1s nemesis invoke start-leader-hunt {}
            1s nemesis ok     start-leader-hunt {}
            2s nemesis invoke ${healed.replace(/ .*/, "")}
            2s nemesis ok     ${healed}
          `),
        )[0]!,
        nodes,
      );
    expect(words('heal-leader-hunt {"struck":["n3"],"bites":1}')).toBe(
      "n3 was cut off or killed right after becoming leader",
    );
    expect(words("heal-all {}")).toBe(
      "the tester lay in wait to have nodes cut off or killed right after becoming leader",
    );
  });

  it("tell of nodes that were killed that they were down, unless they were back at once", () => {
    const words = (heal: string): string =>
      tellSpan(
        faultSpans(
          parseHistory(`
            1s nemesis invoke start-kill {}
            1s nemesis ok     start-kill {"nodes":["n1","n2"]}
            ${heal}
          `),
        )[0]!,
        nodes,
      );
    const healed = (time: string): string =>
      `${time} nemesis invoke heal-kill\n${time} nemesis ok heal-kill {"bites":2}`;
    expect(words(healed("1s"))).toBe("n1 and n2 were killed and started again at once");
    expect(words(healed("2s"))).toBe("n1 and n2 were down");
    expect(words("")).toBe("n1 and n2 were down");
  });

  it("tell of quick restarts whether it was the power that was lost", () => {
    const words = (power: boolean, struck: string): string =>
      tellSpan(
        faultSpans(
          parseHistory(`
            1s nemesis invoke start-restart {}
            1s nemesis ok     start-restart {"power":${power}}
            2s nemesis invoke heal-restart
            2s nemesis ok     heal-restart {"struck":${struck},"bites":1}
          `),
        )[0]!,
        nodes,
      );
    expect(words(true, '["n1"]')).toBe("n1 lost power and was started again within milliseconds");
    expect(words(false, '["n1"]')).toBe("n1 was killed and started again within milliseconds");
    expect(words(true, "[]")).toBe("nodes lost power and were started again within milliseconds");
  });

  it("tell what a loss of power took from the disks", () => {
    const words = (lost: string): string =>
      tellSpan(
        faultSpans(
          parseHistory(`
            1s nemesis invoke start-power {}
            1s nemesis ok     start-power {"nodes":["n1","n3"],"effects":{"n1":{"lost":${lost}},"n3":{"lost":${lost}}}}
          `),
        )[0]!,
        nodes,
      );
    expect(words('{"lostPages":0,"tornPages":0,"lostNames":0}')).toBe(
      "n1 and n3 had no power, and the disk lost nothing by that: all that was written had been synced",
    );
    expect(words('{"lostPages":3,"tornPages":0,"lostNames":1}')).toBe(
      "n1 and n3 had no power; n1 lost what was not synced: 3 pages and 1 directory change; n3 lost what was not synced: 3 pages and 1 directory change",
    );
  });

  it("tell who was removed from the cluster, and what is known to have become of it", () => {
    const words = (removed: string, heal: string): string =>
      tellSpan(
        faultSpans(
          parseHistory(`
            1s nemesis invoke start-membership {}
            1s nemesis ok     start-membership {"victim":"n2","removed":${removed}}
            2s nemesis invoke ${heal.replace(/ .*/, "")}
            2s nemesis ok     ${heal}
          `),
        )[0]!,
        nodes,
      );
    const back = 'heal-membership {"added":{"member":4},"bites":1}';
    expect(words('{"member":2}', back)).toBe(
      "n2 was removed from the cluster, wiped, and added again as member 4",
    );
    expect(words('{"unknown":"no answer"}', back)).toBe(words('{"member":2}', back));
    expect(words('{"member":2}', "heal-all {}")).toBe("n2 was removed from the cluster");
    expect(words('{"unknown":"no answer"}', "heal-all {}")).toBe("n2 was to be removed from the cluster");
  });

  it("are marked as refused if they could not be started", () => {
    const [span] = faultSpans(
      parseHistory(`
        1s nemesis invoke start-membership {}
        1s nemesis info   start-membership {} ! no leader
      `),
    );
    expect(span).toMatchObject({ refused: "no leader", until: 1e9 });
    expect(tellSpan(span as NonNullable<typeof span>, nodes)).toBe(
      "membership could not be started: no leader",
    );
  });
});

describe("a cut is told as", () => {
  it.each([
    ["n1>n2 n1>n3 n1>n4 n1>n5 n2>n1 n3>n1 n4>n1 n5>n1", "n1 was cut off from n2, n3, n4 and n5"],
    [
      "n1>n2 n1>n3 n2>n1 n3>n1 n4>n2 n4>n3 n2>n4 n3>n4 n5>n2 n5>n3 n2>n5 n3>n5 n2>n3 n3>n2",
      "the network was cut into n1,n4,n5|n2|n3",
    ],
    [
      "n1>n3 n1>n4 n1>n5 n2>n3 n2>n4 n2>n5 n3>n1 n4>n1 n5>n1 n3>n2 n4>n2 n5>n2",
      "n1 and n2 were cut off from n3, n4 and n5",
    ],
    ["n2>n1 n2>n3 n2>n4 n2>n5", "nothing that n2 sent arrived at n1, n3, n4 and n5"],
    ["n1>n4 n2>n4 n3>n4 n5>n4", "n4 heard nothing from n1, n2, n3 and n5"],
    ["n1>n4 n4>n1 n1>n5 n5>n1", "these links were cut: n1–n4, n1–n5"],
    ["n1>n4 n4>n1 n2>n5", "these links were cut: n1–n4, n2→n5"],
  ])("%s", (cut, told) => {
    expect(tellCut(pairs(cut), nodes)).toBe(told);
  });
});
