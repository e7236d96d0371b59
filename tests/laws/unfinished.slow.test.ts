/**
 * The law: what never finished cannot help a limit to hold. If a limit does not hold because something ends badly in a few
 * runs, it does not hold either if those runs never show how that thing ends.
 */

import { describe, expect, it } from "vitest";
import { watchChecker } from "../../checkers/watch/checker.ts";
import { Budget } from "../../core/checker.ts";
import { parseHistory } from "../../core/history/notation.ts";
import { type ProbeRecord, withProbes } from "../../core/history/probe-records.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { probesOf } from "../../core/timeline/testing/model-server.ts";
import { rate } from "../../src/campaign/tune/rate.ts";
import { parseStudy } from "../../src/campaign/tune/study.ts";
import { measure } from "../../src/decide/measurement.ts";
import { MeasuredRun } from "../../src/metrics/measured-run.ts";
import { metricOf, metrics } from "../../src/metrics/table.ts";

type Ending = "well" | "badly" | "never";
type Line = readonly [second: number, rest: string];
/** A run whose load goes from 0 s to 100 s. */
type Story = (ending: Ending) => {
  lines: Line[];
  probes?: ProbeRecord[];
  trace?: object[];
  verdicts?: object[];
};

const call = (at: number, who: string | number, f: string, input: unknown, output: unknown): Line[] => [
  [at, `${who} invoke ${f} ${JSON.stringify(input)}`],
  [at + 0.01, `${who} ok ${f} ${JSON.stringify(output)}`],
];
const elected = (at: number, node: string, term: number) => ({
  time: at * SECOND,
  node,
  kind: "become-leader",
  detail: { term },
});
const kill = (at: number, node: string): Line[] => [
  [at, "nemesis invoke start-kill {}"],
  [at, `nemesis ok start-kill {"nodes":["${node}"]}`],
];
const heal = (at: number): Line[] => [
  [at, "nemesis invoke heal-kill"],
  [at, "nemesis ok heal-kill {}"],
];

function probed(isServed: (at: number, node: string) => boolean): ProbeRecord[] {
  return probesOf(100, ({ at, node }) => (isServed(at, node) ? {} : { error: "UNAVAILABLE" }));
}
/** The history names the nodes. */
const reads = ["n1", "n2", "n3"].flatMap((node, i) => call(1, `${i}@${node}`, "read", null, 1));

/** The first kill causes an outage of 8 s. The second outage takes 1 s, or 80 s, or begins just before the load ends. */
const secondOutage: Story = (ending) => {
  const [from, until] = { well: [17, 18], badly: [17, 97], never: [97, 100] }[ending];
  const isServed = (at: number): boolean => !(at > 2 && at < 10) && !(at > from && at < until);
  const successor = ending === "never" ? [] : [elected(until, "n3", 3)];
  return {
    probes: probed(isServed),
    lines: [...reads, ...kill(2, "n1"), ...heal(12), ...kill(from, "n2")],
    trace: [elected(0, "n1", 1), elected(10, "n2", 2), ...successor],
  };
};

const secondRecovery: Story = (ending) => {
  const [from, until] = { well: [17, 18], badly: [17, 97], never: [97, 100] }[ending];
  const isDown = (at: number): boolean => (at > 1 && at < 10) || (at > from - 1 && at < until);
  const faults = [...kill(1, "n1"), ...heal(2), ...kill(from - 1, "n1"), ...heal(from)];
  return { lines: [...reads, ...faults], probes: probed((at, node) => node !== "n1" || !isDown(at)) };
};

const hangingRequests: Story = (ending) => ({
  lines: Array.from({ length: 400 }, (_, i): Line[] => {
    const end = { well: "ok read 1", badly: "info read ! timeout", never: undefined }[ending];
    const invoke: Line = [i / 5, `${i} invoke read`];
    return end ? [invoke, [i / 5 + (ending === "well" ? 0.01 : 5), `${i} ${end}`]] : [invoke];
  }).flat(),
});

/** A holder that has got its lease from `f` makes this `request` after a second. */
const holder =
  (f: string, request: string, loss: object, isGrantedAgain = false): Story =>
  (ending) => {
    const again = isGrantedAgain ? call(30, 0, f, {}, { ttl: 5 }) : [];
    const end: Line = {
      well: [3, `0 ok ${request} {"ttl":5,"accepted":true,"written":true}`],
      badly: [20, `0 ok ${request} ${JSON.stringify(loss)}`],
      never: [20, `0 fail ${request} ! UNAVAILABLE`],
    }[ending] as Line;
    const renewal = ending === "well" ? call(4, 0, "keepalive", null, { ttl: 5 }) : [];
    return {
      lines: [...call(1, 0, f, {}, { ttl: 5 }), [2, `0 invoke ${request}`], end, ...renewal, ...again],
    };
  };

/** One watch is served. Another gets its events at once, or after 50 s, or is refused and never resumed. */
const secondWatch: Story = (ending) => {
  const input = { watches: [{ key: "a", end: "", start: 2, filters: [] }], lifetime: 90 * SECOND, until: 0 };
  const revisions = Array.from({ length: 200 }, (_, i) => i + 2);
  const watch = (who: number, lag: number): Line[] => {
    const responses = revisions.map((revision) => {
      const event = {
        type: "put",
        key: "a",
        value: `${revision}`,
        revision,
        created: 2,
        version: revision - 1,
      };
      return { kind: "events", at: (1 + revision / 10 + lag) * SECOND, revision, events: [event] };
    });
    return [
      [1, `${who} invoke watch ${JSON.stringify(input)}`],
      [91, `${who} ok watch ${JSON.stringify({ watches: [{ responses, ended: "stopped" }] })}`],
    ];
  };
  const refused = (who: number): Line[] =>
    call(1, who, "watch", input, { watches: [{ responses: [], ended: "denied", endedAt: 0 }] });
  const puts = revisions.flatMap((revision) =>
    call(2 + revision / 10, 0, "put", { key: "a", value: `${revision}` }, { revision }),
  );
  // Two of the three watches are affected, so that the median lies among their events.
  const others = [2, 3].flatMap((who) =>
    ending === "never" ? refused(who) : watch(who, ending === "well" ? 0.02 : 50),
  );
  return { lines: [...puts, ...watch(1, 0.02), ...others] };
};

/** A watch breaks. Its successor is served, or finds its revisions compacted, or cannot connect. */
const brokenWatch: Story = (ending) => {
  const ended = (why: string, ...responses: object[]) => ({ watches: [{ responses, ended: why }] });
  const created = { kind: "created", at: 0, compactRevision: 0 };
  const compacted = ended("compacted", created, { kind: "canceled", at: 0, compactRevision: 9 });
  const end = {
    well: `ok watch ${JSON.stringify(ended("stopped", created))}`,
    badly: `ok watch ${JSON.stringify(compacted)}`,
    never: "fail watch ! UNAVAILABLE",
  }[ending];
  const first = call(1, 0, "watch", {}, ended("connection lost", created));
  return { lines: [...first, [50, '0 invoke watch {"resumes":0}'], [51, `0 ${end}`]] };
};

/** The same for the watch of a cache, of which only the trace tells. */
const brokenCache: Story = (ending) => {
  const broken = { did: "unwatch", why: "broken" };
  const later = {
    well: [{ did: "watch" }],
    badly: [{ did: "watch" }, { did: "unwatch", why: "compacted" }],
    never: [broken],
  }[ending];
  const trace = [broken, ...later].map((note, i) => ({
    time: (10 + i) * SECOND,
    kind: "client-note",
    detail: { ...note, process: 0 },
  }));
  return { lines: call(1, 0, "look", null, {}), trace };
};

const elections: Story = (ending) => ({
  lines: [],
  trace: {
    well: [elected(1, "n1", 1)],
    badly: Array.from({ length: 90 }, (_, i) => elected(i + 1, "n1", i + 1)),
    never: [{ time: SECOND, node: "n1", kind: "role", detail: { leads: true, term: 0, isInferred: true } }],
  }[ending],
});

const overstay: Story = (ending) => {
  const evidence = { longestNs: (ending === "badly" ? 80 : 1) * SECOND, isLowerBound: ending === "never" };
  return { lines: [], verdicts: [{ checker: "lease", evidence: { overstay: evidence } }] };
};

const lastRead: Story = (ending) => ({
  lines: [
    ...call(1, 0, "add", 1, null),
    ...call(2, 0, "read", null, 1),
    ...call(3, 0, "add", 1, null),
    ...(ending === "never" ? [] : call(4, 0, "read", null, ending === "well" ? 2 : 3)),
  ],
});

const uncertainAdd: Story = (ending) => ({
  lines: [
    ...call(1, 0, "add", 1, null),
    [2, "1 invoke add 1"],
    [3, `1 ${{ well: "ok add", badly: "fail add ! refused", never: "info add ! timeout" }[ending]}`],
    ...call(4, 0, "read", null, 2),
  ],
});

const OUTAGES = { "an outage": secondOutage };
const REQUESTS = { requests: hangingRequests };
const STORIES: { readonly [metric: string]: { readonly [what: string]: Story } } = {
  "false-elections": { elections },
  "leader-changes": { elections },
  failover: { "a failover": secondOutage },
  outage: OUTAGES,
  "mean-outage": OUTAGES,
  "longest-outage": OUTAGES,
  recovery: { "a recovery": secondRecovery },
  unserved: REQUESTS,
  throughput: REQUESTS,
  latency: REQUESTS,
  "latency-p99": REQUESTS,
  "watch-lag": { "a watch": secondWatch },
  "watch-lag-p99": { "a watch": secondWatch },
  "watches-compacted": { "a broken watch": brokenWatch, "the broken watch of a cache": brokenCache },
  "leases-lost": {
    "the renewal of a lock": holder("acquire", "keepalive", { ttl: 0 }),
    "the renewal of a campaign": holder("campaign", "keepalive", { ttl: 0 }),
    "the renewal of a replaced entry": holder("register", "keepalive", { ttl: 0 }, true),
    "a proclamation": holder("campaign", "proclaim", { accepted: false }),
  },
  "lease-overstay": { "a lease": overstay },
  duplicates: { "the last read": lastRead, "an increment": uncertainAdd },
  // These count only what a node or a client has reported, and a report has no end.
  "false-detections": {},
  "watch-errors": {},
};

function readingOf(metric: string, { lines, probes, trace = [], verdicts }: ReturnType<Story>) {
  const sorted = lines.toSorted(([a], [b]) => a - b);
  const history = parseHistory(
    [...sorted, [100, "nemesis invoke heal-all"] as Line]
      .map(([at, rest]) => `${Math.round(1_000 * at)}ms ${rest}`)
      .join("\n"),
  );
  const isOfWatches = metricOf(metric).lagPercentile !== undefined;
  const result = {
    phases: { load: 0, recovery: 100 * SECOND },
    verdicts: verdicts ?? (isOfWatches ? [watchChecker.check(history as never, new Budget(0))] : []),
  };
  const plan = { timeout: 5, duration: 100 };
  const measured = new MeasuredRun({ plan, history: withProbes(history, probes), trace, result } as never);
  return {
    validity: "valid",
    summary: "",
    ...measure(measured, [metric]),
    load: { timeout: 5 },
  };
}

/** Whether a study of 40 runs keeps the limit, if `count` of them are `odd`. */
function holds(metric: string, limit: number, usual: object, odd: object, count: number): boolean {
  const fields = { name: "s", question: "?", settings: { a: {}, b: {} }, seeds: 40 };
  const study = parseStudy({ ...fields, metrics: [metric], limits: { [metric]: limit } }, "s");
  const readings = Array.from({ length: 40 }, (_, seed) => ({ ...(seed < count ? odd : usual), seed }));
  return rate(study, [{ network: "lan", setting: "a", plan: {}, readings }], false)[0].keepsLimits === true;
}

describe.each(metrics)("a limit on $name", ({ name, better }) => {
  it.each([...Object.entries(STORIES[name]), ["an inconclusive run", undefined]])(
    "gains nothing from what never finished: %s",
    (_, story) => {
      const usual = { validity: "valid", summary: "", figures: { [name]: { value: 1 } } };
      const [well, badly, never] = story
        ? (["well", "badly", "never"] as const).map((ending) => readingOf(name, story(ending)))
        : [
            usual,
            { ...usual, figures: { [name]: { value: better === "less" ? 100 : 0 } } },
            { ...usual, validity: "unknown", figures: {} },
          ];
      const [good, bad] = [well, badly].map(({ figures }) => figures[name].value);
      const cases = [3, 15, 40].flatMap((count) =>
        [0.05, 0.3].map((share) => ({ count, limit: good + share * (bad - good) })),
      );
      const broken = cases.filter(
        ({ limit, count }) => holds(name, limit, well, well, 0) && !holds(name, limit, well, badly, count),
      );
      expect(broken).not.toEqual([]);
      expect(broken.filter(({ limit, count }) => holds(name, limit, well, never, count))).toEqual([]);
    },
  );
});
