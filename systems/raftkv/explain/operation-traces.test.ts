import { describe, expect, it } from "vitest";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Operation } from "../../../core/history/history.ts";
import { parseHistory } from "../../../core/history/notation.ts";
import type { Json } from "../../../core/history/op.ts";
import type { MessageRecord } from "../../../core/result.ts";
import type { Reign } from "../../../reports/explain/leadership.ts";
import type { Deed } from "../../../reports/explain/scene.ts";
import { event } from "../../../reports/testdata/trace.ts";
import { parsePlan } from "../../plan.ts";
import { Exchanges } from "./exchanges.ts";
import {
  Journeys,
  placeInLog,
  placeWords,
  type Reply,
  splits,
  tellHaste,
  tellJourney,
  tellLag,
  tellPreparation,
  tellReplay,
} from "./operation-traces.ts";

const history = parseHistory(`
  1s 0@n2 invoke write(x) 1
  2s 0@n2 ok     write(x)
  3s 1@n3 invoke read(x)
  4s 1@n3 ok     read(x) 1`);
const [write, read] = history.client as [Operation, Operation];

const sentences = (deeds: readonly Deed[]) => deeds.map(({ sentence }) => sentence);
/** What process 0 asked for at 1 s, carried out as an entry. */
const done = (seconds: number, node: string, index: number, term = 2, more = {}) =>
  event(seconds, node, "carried-out", { index, term, process: 0, asked: 1e9, ...more });

describe("the way of an operation through the log", () => {
  it("leads to the entries that it became, and to how far the node was that answered", () => {
    const journeys = new Journeys({ trace: [done(1.5, "n1", 7), done(1.6, "n3", 7)] });
    expect(journeys.entriesOf(write)).toEqual([
      {
        index: 7,
        term: 2,
        asked: 1e9,
        refused: undefined,
        held: undefined,
        by: new Map([
          ["n1", 1.5e9],
          ["n3", 1.6e9],
        ]),
      },
    ]);
    expect(journeys.entriesOf(read)).toEqual([]);
    const by = (seconds: number, what?: string) => ({ node: "n3", time: seconds * 1e9, what });
    const words = (known: Journeys, operation: typeof read, reply: Reply) => {
      const place = placeInLog(known, operation, reply);
      return place && placeWords(place);
    };
    expect(words(journeys, write, by(2))).toBe("entry 7");
    expect(words(journeys, read, by(4))).toBe("n3 was at entry 7");
    expect(words(journeys, read, by(1))).toBeUndefined();
    const granted = event(3.5, "n3", "carried-out", { index: 8, term: 2, did: "lease-grant" });
    const own = new Journeys({ trace: [done(1.5, "n3", 7), granted] });
    expect(words(own, read, by(3.5, "lease-grant: revision 1"))).toBe("entry 8");
    expect(words(own, read, by(3.5, "range: revision 1"))).toBe("n3 was at entry 8");
    const later = new Journeys({ trace: [done(1.5, "n3", 7), done(3.5, "n3", 9, 2, { revision: 5 })] });
    expect(words(later, read, by(3.5, "range: revision 5"))).toBe("n3 was at entry 9");
    expect(words(later, read, by(3.5, "range: revision 4"))).toBe("n3 was at entry 7");
    const refused = new Journeys({ trace: [done(1.5, "n1", 7, 2, { refused: "no lease" })] });
    expect(words(refused, write, by(2))).toBe("entry 7, refused");
  });

  it("is not known right after a restart, but after a snapshot", () => {
    const restarted = [done(1.5, "n3", 7), event(2, "n3", "process-started")];
    expect(new Journeys({ trace: restarted }).reached("n3", 4e9)).toBeUndefined();
    const restored = [...restarted, event(3, "n3", "restored", { index: 9 })];
    expect(new Journeys({ trace: restored }).reached("n3", 4e9)).toBe(9);
  });

  it("is told if it led to two entries, with the request that came twice", () => {
    const journeys = new Journeys({ trace: [done(1.5, "n1", 7), done(1.6, "n1", 8)] });
    const proposal = { from: "n2", to: "n1", what: "propose 1", sent: 1.1e9, arrived: 1.2e9 };
    const datagrams = parsePlan({ network: { duplicate: 0.1 }, raftkv: { peerTransport: "datagram" } });
    let reigns: Reign[] = [];
    const told = (messages: (typeof proposal)[], plan = datagrams) =>
      sentences(tellJourney({ messages, plan }, journeys, write, { reigns })).join(" ");
    const twice =
      "Process 0's write became 2 entries of the log, 7 and 8: it was carried out more than once.";
    expect(told([proposal])).toBe(twice);
    expect(told([proposal, { ...proposal, arrived: 1.3e9 }])).toContain(
      `${twice} n2 had passed it on to n1 once, at 1.100 s, as a datagram, but the network delivered that twice, at 1.200 s and at 1.300 s`,
    );
    const passedOn = `${twice} n2 had passed it on to n1 twice in one moment, at 1.100 s`;
    expect(told([proposal, proposal], parsePlan({}))).toBe(`${passedOn}.`);
    reigns = [{ node: "n1", term: 2, from: 1.05e9, until: 9e9, end: "end of run" }];
    expect(told([proposal, proposal], parsePlan({}))).toContain(
      `${passedOn}, as it learnt of the new leader, which n1 had become at 1.050 s`,
    );
    reigns = [{ node: "n2", term: 2, from: 1.4e9, until: 9e9, end: "end of run" }];
    const request = { from: "clients", to: "n2", what: "put", process: 0, sent: 1e9, arrived: 1.1e9 };
    expect(told([request])).toMatch(
      /Its client had sent it once\. .* n2 took office itself, at 1\.400 s.* put it into its log twice/,
    );
    expect(told([request, { ...request, sent: 1.2e9 }])).toBe(
      `${twice} Each request that its client had sent became one of them.`,
    );
    reigns = [];
    const other = { ...proposal, sent: 1.15e9 };
    expect(told([proposal, proposal, other, other])).toBe(twice);
  });

  it("is told with what became of its conditions, and when it was carried out again", () => {
    const told = (...trace: ClusterEvent[]) =>
      tellJourney({ messages: [], plan: parsePlan({}) }, new Journeys({ trace }), write, { reigns: [] });
    const first = done(1.5, "n1", 7, 2, { held: true });
    const [deed] = told(
      first,
      done(1.8, "n2", 8, 2, { held: false }),
      done(1.6, "n1", 8, 2, { held: false }),
    );
    expect(deed?.time).toBe(1.6e9);
    expect(deed?.sentence).toMatch(
      /Entry 7 found its conditions to hold.* entry 8 found that they hold no more/,
    );
    expect(told(first, done(1.6, "n1", 8, 2, { held: true }))[0]?.sentence).not.toContain("conditions");
  });

  it("is not that of one request if it was sent again, or refused the second time", () => {
    const repeated = (more: { [field: string]: Json }) =>
      new Journeys({ trace: [done(1.5, "n1", 7), done(1.6, "n1", 8, 2, more)] })
        .repeated(write)
        .map(({ index }) => index);
    expect(repeated({})).toEqual([7, 8]);
    expect(repeated({ asked: 1.2e9 })).toEqual([]);
    expect(repeated({ refused: "no lease" })).toEqual([]);
  });

  it("may end at a node that carried out something else at its place", () => {
    const journeys = new Journeys({ trace: [done(1.5, "n1", 7), done(1.6, "n2", 7), done(3, "n3", 7, 3)] });
    const [entry] = journeys.entriesOf(write);
    const other = (node: string) => entry && journeys.insteadOf(entry, node)?.time;
    expect([other("n2"), other("n3")]).toEqual([undefined, 3e9]);
  });
});

it("tells what came of the write that prepares the store", () => {
  const entry = (index: number, revision: number, more = {}) =>
    event(index / 10, "n1", "carried-out", { index, term: 2, revision, did: "txn", ...more });
  const told = (revision: number) =>
    sentences(
      tellPreparation({
        trace: [
          entry(8, 1),
          entry(9, revision, { asked: 0.5e9, of: "n2" }),
          event(1, "tester", "phase-load"),
        ],
      }),
    ).join();
  const sent =
    "Before the first operation n2 had been sent the transaction that opens the accounts if there are none, at 0.500 s. It became entry 9";
  expect(told(2)).toBe(`${sent}.`);
  expect(told(1)).toBe(`${sent}; it changed nothing: the store stayed at revision 1.`);
  expect(tellPreparation({ trace: [] })).toEqual([]);
  const refused = (revision: number) =>
    sentences(
      tellPreparation({
        trace: [
          entry(9, revision, { asked: 0.5e9, of: "n2", held: false }),
          event(1, "tester", "phase-load"),
        ],
      }),
    ).join();
  expect(refused(1)).toMatch(/where its conditions were found not to hold.* a store at revision 1 is empty/);
  expect(refused(2)).toMatch(/where its conditions were found not to hold\.$/);
});

it("tells that a node answered which had not come as far as an operation before", () => {
  const at = (entries: readonly number[], reached: number) => ({
    entries,
    isRefused: false,
    node: "n3",
    reached,
  });
  const told = (reached: number, mayBeOld = false) =>
    tellLag(
      [read],
      [write, read],
      (operation) => (operation === write ? at([7], 7) : at([], reached)),
      () => mayBeOld,
    );
  expect(told(6)).toEqual([
    "When n3 answered process 1's read, it had carried out the log up to entry 6 only; process 0's write is entry 7.",
  ]);
  expect(told(6, true)[0]).toContain("up to entry 6 only, as it may for a serializable request;");
  expect(told(7)).toEqual([]);
});

describe("an entry that nodes carried out with different outcomes", () => {
  const found = (...trace: ClusterEvent[]) => splits({ trace, history });
  const grant = (seconds: number, node: string, id: number) =>
    event(seconds, node, "carried-out", { index: 3, term: 2, did: "lease-grant", gave: `lease ${id}` });

  it("is told of with who did what at first, and when that differed", () => {
    const refused = { refused: "no such revision" };
    const trace = [
      ...[done(1, "n2", 9), done(1.1, "n1", 9, 2, refused), done(1.2, "n3", 9), done(2, "n1", 9)],
      ...[grant(3, "n1", 7), grant(4, "n2", 8)],
      ...[done(5, "n1", 10), done(6, "n2", 10)],
    ];
    expect(found(...trace)).toEqual([
      {
        index: 9,
        time: 1.1e9,
        by: 1.2e9,
        what: "n2 and n3 carried out process 0's write, an entry of term 2; n1 refused process 0's write, an entry of term 2 (no such revision)",
      },
      { index: 3, time: 4e9, by: 4e9, what: "n1 gave out lease 7; n2 gave out lease 8" },
    ]);
  });

  it("may be another entry at the same place", () => {
    const began = event(3, "n3", "carried-out", { index: 7, term: 3, did: "nothing" });
    expect(found(done(1.5, "n1", 7), done(1.6, "n2", 7), began)).toMatchObject([
      {
        what: "n1 and n2 carried out process 0's write, an entry of term 2; n3 carried out the empty entry with which the leader of term 3 began",
      },
    ]);
  });

  it("names the node that the client had asked if that stands alone", () => {
    const by = (node: string, held: boolean) => done(1.5, node, 7, 2, { of: "n1", held });
    const asked = "in being the node that the client had asked";
    expect(found(by("n1", false), by("n2", true), by("n3", true))[0]?.what).toContain(
      `n1 differs from the others ${asked}`,
    );
    expect(found(by("n1", true), by("n2", false), by("n3", true))[0]?.what).not.toContain(asked);
    const led = (node: string) =>
      found(event(1, node, "become-leader", { term: 2 }), by("n1", false), by("n2", true))[0]?.what;
    expect(led("n1")).toContain(`${asked} (and the leader)`);
    expect(led("n2")).not.toContain("the leader");
  });
});

describe("a request that was taken before a node had come as far as an operation before", () => {
  const asked = (sent: number): MessageRecord => ({
    from: "clients",
    to: "n3",
    what: "txn",
    sent: sent * 1e9,
    arrived: (sent + 0.1) * 1e9,
    process: 1,
  });
  const answer = {
    from: "n3",
    to: "clients",
    what: "txn: revision 4",
    process: 1,
    sent: 3.9e9,
    arrived: 4e9,
  };
  const told = (index: number, answered: number, ...messages: MessageRecord[]) =>
    tellHaste(
      new Exchanges({ messages: [...messages, { ...answer, asked: answered * 1e9 }] }),
      new Journeys({ trace: [done(3, "n3", index), done(3.2, "n3", 7)] }),
      read,
      [write],
      (operation) => ({ entries: [operation === write ? 7 : 8], isRefused: false, node: "n3", reached: 8 }),
    );

  it("is told of", () => {
    expect(told(6, 3, asked(3))).toEqual([
      expect.stringMatching(
        /^n3 had taken process 1's read at 3\.100 s, .* entry 6 only, and not yet process 0's write, entry 7\. .* as entry 8/,
      ),
    ]);
    expect(told(7, 3, asked(3))).toEqual([]);
  });

  it("does not count if it was another that was answered", () => {
    expect(told(6, 3.3, asked(3), asked(3.3))).toEqual([]);
  });
});

describe("an entry that a node carried out again after a restart", () => {
  const at = (seconds: number, index: number, revision: number, did = "txn") =>
    done(seconds, "n1", index, 2, { revision, did });
  const told = (until: number, ...trace: ClusterEvent[]) =>
    sentences(tellReplay({ trace }, until * 1e9, ({ detail }) => detail.did === "auth-enable"));

  it("is told of if it had another effect, by then", () => {
    const trace = [at(1, 7, 4), at(3, 7, 5)];
    expect(told(3, ...trace)).toEqual([
      "n1 carried out entry 7, a txn of term 2, again after a restart, and was at revision 5 after it; the first time, at 1.000 s, n1 was at revision 4 after it.",
    ]);
    expect(told(2, ...trace)).toEqual([]);
    expect(told(3, at(1, 7, 4), at(3, 7, 4))).toEqual([]);
  });

  it("is the one that matters, though others came before", () => {
    const again = [at(1, 7, 4), at(1, 8, 4, "auth-enable"), at(3, 7, 5), at(3, 8, 5, "auth-enable")];
    expect(told(3, ...again)[0]).toContain("entry 8, an auth-enable");
  });
});
