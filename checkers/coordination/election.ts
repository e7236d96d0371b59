/**
 * Leader election on a store with leases, as etcd's election API gives it.
 *
 * Every candidate creates a key on a lease of its own; the one with the lowest create revision leads, and that
 * revision is its *term*. It proclaims values by writes guarded by that revision, and resigns by deleting
 * the key. So every response is a claim about one revision of the store:
 *  - "term t leads at revision r", from an observation: every lower term is over at r;
 *  - "term t exists at revision r", from an observation or an accepted proclamation.
 * The two kinds are compared with each other, values against the proclamations of their term, revisions against real
 * time, and the end of a term against the guaranteed life of its lease (checkers/coordination/lease-lifetime.ts). O(n log n).
 */
import type { Checker, Verdict } from "../../core/checker.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Nanos, Process } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import { Findings, who } from "../findings.ts";
import { show } from "../models/value.ts";
import { type Interval, visitPrecedents } from "../precedence.ts";
import { EXPIRY_SLACK, type Expiry } from "./expiry.ts";
import {
  type Act,
  begin,
  lifeLeft,
  type Overlap,
  overlaps,
  renew,
  simultaneous,
  type Tenure,
} from "./lease-lifetime.ts";
import { checkOverdueLeaders, withTakeoverSeen } from "./overdue-holders.ts";
import { reportRepeated } from "./repeated-events.ts";
import { firstToReach } from "./revision-order.ts";
import { checkSuccession, checkTokens, TERMS } from "./tokens.ts";

const PROCLAIMED = "proclaimed a value";

/** Who leads at a revision: its term, what it proclaimed last, and the revision of that. */
export type Leader = { readonly term: number; readonly value: number; readonly changed: number } | null;

export type View = { readonly revision: number; readonly leader: Leader };

export type ElectionSignature = {
  /**
   * Grants a lease of `ttl` seconds and waits until no other candidate is ahead, keeping it alive meanwhile. Values are
   * unique.
   */
  campaign: {
    in: { readonly ttl: number; readonly value: number };
    out: {
      readonly term: number;
      /** The revision at which it became leader. */
      readonly revision: number;
      /** As granted, in seconds. */
      readonly ttl: number;
      /** When the last successful renewal (or the grant) was sent, in nanoseconds since the invocation. */
      readonly renewed: Nanos;
    };
  };
  /** `ttl` in seconds; 0 means that the lease was lost. */
  keepalive: { in: null; out: { readonly ttl: number } };
  /** Accepted only while the key of the term exists. */
  proclaim: {
    /** With `abandons`, the client revokes its lease if the outcome is unknown. */
    in: { readonly value: number; readonly abandons?: boolean };
    out: { readonly accepted: boolean; readonly revision: number };
  };
  /** Accepted if the key existed: then it is gone at `revision`. */
  resign: { in: null; out: { readonly accepted: boolean; readonly revision: number } };
  /** Read linearizably. */
  observe: { in: null; out: View };
  /** Reads once, then follows all changes with a watch: the leader at first, and after every response. */
  follow: { in: { readonly lifetime: Nanos }; out: readonly View[] };
};

export interface ElectionOptions {
  /** Taken off each guaranteed life. */
  readonly clockSlack: Nanos;
  /** How much later than its ttl a lease must have gone. The default is 10 s. */
  readonly expirySlack?: Nanos;
}

type Campaign = OperationOf<ElectionSignature, "campaign"> & { readonly type: "ok" };
type Proclaim = OperationOf<ElectionSignature, "proclaim">;
type Sight = OperationOf<ElectionSignature, "observe" | "follow"> & { readonly type: "ok" };

/** At `revision`, every term below `floor` is over. */
interface Floor {
  readonly floor: number;
  readonly revision: number;
  readonly by: Act;
  /** How the client knew that all earlier terms were over. */
  readonly how: string;
  /** Whether it was only shown that. */
  readonly isSight: boolean;
}

/** At `revision`, the key of the term existed. */
interface Sign {
  readonly term: number;
  readonly revision: number;
  readonly by: Act;
  readonly how: string;
}

/** An accepted value of a term. */
interface Proclaimed {
  readonly revision: number;
  readonly value: number;
  readonly by: Act;
}

const ORDER = "election: revisions grow";
const BY_WATCH = "a client built this view from watch events, so look for a wrong or lost event";

export function electionChecker(options: ElectionOptions): Checker<ElectionSignature> {
  return {
    name: "election",
    check(history) {
      const verdict = new ElectionCheck(history, options, true).verdict(history);
      if (verdict.validity !== "invalid") return verdict;
      if (new ElectionCheck(history, options, false).verdict(history).validity === "invalid") return verdict;
      const anomalies = verdict.anomalies.map((anomaly) => ({
        ...anomaly,
        explanation: `${anomaly.explanation} All reads are right, but ${BY_WATCH}.`,
        facts: { ...anomaly.facts, advice: BY_WATCH },
      }));
      return { ...verdict, anomalies };
    },
  };
}

class ElectionCheck {
  readonly #findings = new Findings();
  readonly #tenures: Tenure[] = [];
  /** The observations that a proclamation contradicts. */
  readonly #doubted = new Set<Act>();
  readonly #floors: Floor[] = [];
  readonly #signs: Sign[] = [];
  readonly #proclaimed = new Map<number, Proclaimed[]>();
  /** By value: who tried to put it there. */
  readonly #writers = new Map<number, OperationOf<ElectionSignature, "campaign"> | Proclaim>();
  /** By value: where it was accepted. */
  readonly #accepted = new Map<number, number>();
  /** By value: the term in which it was accepted. */
  readonly #terms = new Map<number, number>();
  readonly #placed: (Interval & {
    readonly by: Act & { readonly f: string };
    readonly f: string;
    readonly least: number;
    readonly proves: number;
  })[] = [];
  readonly #sights: { readonly sight: Sight; readonly views: readonly View[] }[] = [];
  readonly #outlived: readonly Overlap<Tenure, Tenure>[];
  readonly #expiry: Expiry | undefined;

  /** Unless it `usesEvents`, only the first view of a `follow` counts, which comes from a read. */
  constructor(
    history: History<ElectionSignature>,
    { clockSlack, expirySlack = EXPIRY_SLACK }: ElectionOptions,
    usesEvents: boolean,
  ) {
    this.#collect(history, clockSlack, usesEvents);
    for (const { sight, views } of this.#sights) for (const view of views) this.#checkValue(sight, view);
    this.#checkTerms();
    this.#checkFloors();
    this.#checkRealTime();
    this.#checkAgreement();
    this.#outlived = this.#checkLives();
    if (this.#findings.none) this.#checkProclamations();
    if (this.#findings.none) this.#checkEnds();
    if (this.#findings.none) checkSuccession(this.#tenures, this.#findings, TERMS);
    // An observation that is stale or wrong says nothing of a lease.
    if (this.#findings.none) this.#expiry = checkOverdueLeaders(history, expirySlack, this.#findings);
  }

  verdict(history: History<ElectionSignature>): Verdict {
    const idle = this.#sights.length === 0 ? "no client observed the leader" : undefined;
    const verdict = this.#findings.verdict("election", this.#tenures.length, "terms", {
      doubt: idle,
      evidence: {
        terms: this.#tenures.length,
        outlivedTheirLease: this.#outlived.length,
        proclamations: this.#accepted.size,
        observations: this.#sights.length,
      },
    });
    return withTakeoverSeen(
      this.#expiry?.addedTo(verdict) ?? verdict,
      history as unknown as History,
      this.#outlived,
    );
  }

  #collect(history: History<ElectionSignature>, clockSlack: Nanos, usesEvents: boolean): void {
    const current = new Map<Process, Tenure>();
    for (const operation of history.client) {
      const { process } = operation;
      if (operation.f === "campaign" || operation.f === "proclaim")
        this.#writers.set(operation.input.value, operation);
      const tenure = current.get(process);
      if (operation.f === "resign" && tenure !== undefined) {
        if (operation.type !== "fail") tenure.endAsked = operation.invokeIndex;
        current.delete(process);
      }
      if (operation.f === "proclaim" && operation.type === "info" && operation.input.abandons && tenure)
        tenure.endAsked = operation.invokeIndex;
      if (operation.type !== "ok") continue;
      switch (operation.f) {
        case "campaign":
          current.set(process, this.#addCampaign(operation, clockSlack));
          break;
        case "keepalive":
          if (tenure !== undefined) renew(tenure, operation, operation.output.ttl, clockSlack);
          break;
        case "proclaim":
        case "resign":
          if (tenure !== undefined) this.#addWrite(operation, tenure);
          break;
        case "observe":
          this.#addSight(operation, [operation.output]);
          break;
        case "follow":
          this.#addSight(operation, usesEvents ? operation.output : operation.output.slice(0, 1));
      }
    }
    for (const list of this.#proclaimed.values()) list.sort((a, b) => a.revision - b.revision);
  }

  #addCampaign(campaign: Campaign, clockSlack: Nanos): Tenure {
    const { term, revision, ttl, renewed } = campaign.output;
    const tenure = begin(campaign, { token: term, ttl, renewed }, clockSlack);
    this.#tenures.push(tenure);
    this.#floors.push({
      floor: term,
      revision,
      by: campaign,
      how: `was elected for term ${term}`,
      isSight: false,
    });
    if (term < 1 || revision < term)
      this.#findings.add(
        "revision did not grow",
        ORDER,
        [campaign.invokeIndex, campaign.completeIndex],
        () =>
          `${who(campaign)} created its key at revision ${term}, and then found itself the leader at revision ${revision}.`,
        { revision, earlierRevision: term },
      );
    this.#signs.push({ term, revision: term, by: campaign, how: "had created its key" });
    this.#place(campaign, term - 1, revision);
    this.#accept(term, { revision: term, value: campaign.input.value, by: campaign });
    return tenure;
  }

  #addWrite(
    write: OperationOf<ElectionSignature, "proclaim" | "resign"> & { readonly type: "ok" },
    { token }: Tenure,
  ): void {
    const { accepted, revision } = write.output;
    this.#place(write, accepted ? revision - 1 : revision, revision);
    if (!accepted) return;
    if (write.f === "resign") {
      this.#floors.push({
        floor: token + 1,
        revision,
        by: write,
        how: `resigned from term ${token}`,
        isSight: false,
      });
      return;
    }
    this.#signs.push({ term: token, revision, by: write, how: PROCLAIMED });
    this.#accept(token, { revision, value: write.input.value, by: write });
  }

  #accept(term: number, proclaimed: Proclaimed): void {
    this.#accepted.set(proclaimed.value, proclaimed.revision);
    this.#terms.set(proclaimed.value, term);
    const list = this.#proclaimed.get(term);
    if (list === undefined) this.#proclaimed.set(term, [proclaimed]);
    else list.push(proclaimed);
  }

  #addSight(sight: Sight, views: readonly View[]): void {
    const [first, last] = [views[0], views.at(-1)];
    if (first === undefined || last === undefined) return;
    this.#sights.push({ sight, views });
    this.#place(sight, first.revision, last.revision);
    for (const [i, { revision }] of views.entries()) {
      const earlierRevision = views[i - 1]?.revision ?? revision;
      if (i > 0 && revision === earlierRevision) reportRepeated(sight, revision, this.#findings);
      else if (revision < earlierRevision)
        this.#findings.add(
          "stale observation",
          ORDER,
          [sight.completeIndex],
          () =>
            `${who(sight)} followed the leader to revision ${earlierRevision}, and then back to revision ${revision}.`,
          { revision, earlierRevision },
        );
    }
    for (const { revision, leader } of views) {
      this.#floors.push({
        floor: leader?.term ?? revision + 1,
        revision,
        by: sight,
        how:
          leader === null
            ? "was shown that there was no leader"
            : `was shown the candidate of term ${leader.term} as the leader`,
        isSight: true,
      });
      if (leader !== null) this.#signs.push({ term: leader.term, revision, by: sight, how: "saw it lead" });
    }
  }

  #place(operation: Act & { readonly f: string }, least: number, proves: number): void {
    const { invokeIndex, completeIndex, f } = operation;
    this.#placed.push({ invokeIndex, completeIndex, by: operation, f, least, proves });
  }

  /** A leader's observed value must be its own latest proclamation. */
  #checkValue(sight: Sight, { revision, leader }: View): void {
    if (leader === null) return;
    const { term, value, changed } = leader;
    const found = (name: string, others: readonly number[], what: string) =>
      this.#findings.add(
        name,
        "election: leaders proclaim",
        [...others, sight.completeIndex],
        () =>
          `${who(sight)} saw at revision ${revision} that the leader of term ${term} had proclaimed ${show(value)} at revision ${changed}, ${what}.`,
        { term, value, revision },
      );
    const writer = this.#writers.get(value);
    const accepted = this.#accepted.get(value);
    if (writer === undefined || writer.invokeIndex > sight.completeIndex)
      found("proclamation from nowhere", [], "which no client had requested");
    // A client that abandoned its campaign may have been leader without learning of it.
    else if (
      writer.f === "proclaim" &&
      (writer.type === "fail" || (writer.type === "ok" && accepted === undefined))
    )
      found("refused proclamation", [writer.completeIndex], `which had been refused to ${who(writer)}`);
    else if (accepted !== undefined && accepted !== changed)
      found(
        "wrong proclamation",
        [writer.completeIndex],
        `which ${who(writer)} had had acknowledged at revision ${accepted}`,
      );
    else if (changed > revision || changed < term)
      found("wrong proclamation", [], "which is outside its term so far");
    else if ((this.#terms.get(value) ?? term) !== term)
      found(
        "wrong proclamation",
        [writer.completeIndex],
        `which ${who(writer)} had proclaimed in term ${this.#terms.get(value)}`,
      );
    const list = this.#proclaimed.get(term) ?? [];
    const newest = list[lowerBound(list, (other) => other.revision <= revision) - 1];
    if (
      newest !== undefined &&
      newest.revision >= changed &&
      (newest.revision > changed || newest.value !== value)
    )
      found(
        "stale proclamation",
        [newest.by.completeIndex],
        `but ${who(newest.by)} had proclaimed ${show(newest.value)} at revision ${newest.revision}`,
      );
  }

  #checkTerms(): void {
    checkTokens(this.#tenures, this.#findings, TERMS);
    const leaders = new Map<number, Tenure>();
    for (const tenure of this.#tenures) {
      const other = leaders.get(tenure.token);
      if (other === undefined) leaders.set(tenure.token, tenure);
      else
        this.#findings.add(
          "two leaders in one term",
          "election: one leader per term",
          [other.begun.completeIndex, tenure.begun.completeIndex],
          () => `${who(other.begun)} and ${who(tenure.begun)} were both elected for term ${tenure.token}.`,
          { term: tenure.token },
        );
    }
  }

  /** A term that was over at one revision does not exist at that one or later. */
  #checkFloors(): void {
    const floors = this.#floors.sort((a, b) => a.revision - b.revision);
    const signs = this.#signs.sort((a, b) => a.revision - b.revision);
    let next = 0;
    let highest: Floor | undefined;
    for (const sign of signs) {
      for (; next < floors.length; next++) {
        const floor = floors[next] as Floor;
        if (floor.revision > sign.revision) break;
        if (highest === undefined || floor.floor > highest.floor) highest = floor;
      }
      if (highest === undefined || sign.term >= highest.floor) continue;
      const { by, how, isSight, revision, floor } = highest;
      const isDoubted = isSight && sign.how === PROCLAIMED;
      if (isDoubted) this.#doubted.add(by);
      // Whoever was shown that there was no leader has seen no rival.
      const hasRival = isDoubted && floor <= revision;
      const begun = this.#tenures.find(({ token }) => token === sign.term)?.begun.completeIndex;
      this.#findings.add(
        "past leader",
        hasRival ? "election: one leader at a time" : "election: a term once over is over",
        [...(begun === undefined ? [] : [begun]), by.completeIndex, sign.by.completeIndex],
        () =>
          `${who(by)} ${how} at revision ${revision}, but ${who(sign.by)} ${sign.how} in term ${sign.term} at revision ${sign.revision}.${hasRival ? ` That is accepted only while the key of that term is there. A term is the revision at which a key was created, and the oldest key leads: so ${who(by)} was shown a candidate that had to wait behind it, unless the proclamation should have been refused.` : ""}`,
        { term: sign.term, revision },
      );
    }
  }

  #checkRealTime(): void {
    visitPrecedents(
      this.#placed,
      ({ proves }) => proves,
      ({ by, f, least }, earlier) => {
        if (least >= earlier.proves) return;
        const name = f === "observe" || f === "follow" ? "stale observation" : "revision did not grow";
        this.#findings.add(
          name,
          ORDER,
          [earlier.completeIndex, by.invokeIndex, by.completeIndex],
          () => {
            return `The ${f} of ${who(by)} took effect at revision ${least} at the latest, but ${who(earlier.by)} had known revision ${earlier.proves} before it was invoked.`;
          },
          { revision: least, earlierRevision: earlier.proves },
        );
      },
    );
  }

  /** All see the same leader at the same revision. */
  #checkAgreement(): void {
    const seen = new Map<number, { readonly leader: Leader; readonly sight: Sight }>();
    for (const { sight, views } of this.#sights)
      for (const { revision, leader } of views) {
        const other = seen.get(revision);
        if (other === undefined) seen.set(revision, { leader, sight });
        else if (!isSame(other.leader, leader))
          this.#findings.add(
            "divergent observation",
            "election: all observe the same",
            [other.sight.completeIndex, sight.completeIndex],
            () =>
              `At revision ${revision}, ${who(other.sight)} saw ${described(other.leader)}, and ${who(sight)} saw ${described(leader)}.`,
            { revision },
          );
      }
  }

  /**
   * While a leader's lease is guaranteed to live, no other client may lead or find the leader gone. Returns the
   * leaders that outlived their lease.
   */
  #checkLives(): readonly Overlap<Tenure, Tenure>[] {
    const { early, outlived } = simultaneous(this.#tenures);
    for (const { earlier, news: later } of early) {
      const { renewal, phrase } = lifeLeft(earlier, later.begun);
      const witness = [earlier.begun.completeIndex, ...renewal, later.begun.completeIndex];
      this.#findings.add(
        "two leaders at once",
        "election: one leader at a time",
        witness,
        () => {
          return `${who(earlier.begun)} led (term ${earlier.token}) and had not resigned, with ${phrase}, when ${who(later.begun)} was elected too (term ${later.token}).`;
        },
        { terms: [earlier.token, later.token] },
      );
    }
    // Who was shown a leader while another was obeyed proves no end of that other's.
    const credible = this.#sights.filter(({ sight }) => !this.#doubted.has(sight));
    const ends = credible.map(({ sight, views }) => {
      const floors = views.map(({ revision, leader }) => leader?.term ?? revision + 1);
      return { begun: sight, floor: floors.reduce((a, b) => Math.max(a, b)) };
    });
    this.#reportEnds(ends, "had seen that term to be over");
    return outlived;
  }

  /** A term that is over at a revision was over when the first response named that revision. */
  #checkEnds(): void {
    const firstAt = firstToReach(
      this.#placed.map(({ by, proves }) => ({ by, revision: proves, isWrite: false })),
    );
    const ends = this.#floors.map(({ floor, revision, by }) => ({ begun: firstAt(revision) ?? by, floor }));
    this.#reportEnds(ends, "had seen the store reach a revision at which that term was over");
  }

  /** By the completion of `begun`, every term below `floor` was over. */
  #reportEnds(ends: readonly { readonly begun: Act; readonly floor: number }[], how: string): void {
    const lost = overlaps(this.#tenures, ends, ({ floor }, token) => floor > token);
    for (const { earlier, news } of lost.early) {
      const { renewal, phrase, facts } = lifeLeft(earlier, news.begun);
      const witness = [earlier.begun.completeIndex, ...renewal, news.begun.completeIndex];
      this.#findings.add(
        "leader lost early",
        "election: a leader stays while its lease lives",
        witness,
        () => {
          return `${who(earlier.begun)} led (term ${earlier.token}) and had not resigned, with ${phrase}, when ${who(news.begun)} ${how}.`;
        },
        { term: earlier.token, ...facts },
      );
    }
  }

  /** All see one value for a revision of the leader's key, and one revision for a value, even if its writer got no response. */
  #checkProclamations(): void {
    const indexes = (["value", "changed"] as const).map((field) => ({
      field,
      seen: new Map<number, { readonly leader: Leader; readonly sight: Sight }>(),
    }));
    for (const { sight, views } of this.#sights)
      for (const { revision, leader } of views)
        for (const { field, seen } of indexes) {
          if (leader === null) continue;
          const other = seen.get(leader[field]);
          if (other === undefined) seen.set(leader[field], { leader, sight });
          else if (!isSame(other.leader, leader))
            this.#findings.add(
              "wrong proclamation",
              "election: leaders proclaim",
              [other.sight.completeIndex, sight.completeIndex],
              () =>
                `${who(other.sight)} saw ${described(other.leader)}, and ${who(sight)} saw ${described(leader)}.`,
              { term: leader.term, value: leader.value, revision },
            );
        }
  }
}

function isSame(a: Leader, b: Leader): boolean {
  return a?.term === b?.term && a?.value === b?.value && a?.changed === b?.changed;
}

function described(leader: Leader): string {
  return leader === null
    ? "no leader"
    : `term ${leader.term} with ${show(leader.value)} proclaimed at revision ${leader.changed}`;
}
