/** The oracles of keys that hang on leases. The store may skip revisions, but they grow, and each has one state. */
import type { ElectionSignature, View } from "../../../../../../checkers/coordination/election.ts";
import type { LeaseSignature } from "../../../../../../checkers/coordination/lease.ts";
import type { RegistrySignature } from "../../../../../../checkers/coordination/registry.ts";
import type { Operation } from "../../../../../../core/history/history.ts";
import { hasRepeats, same } from "../../parts.ts";
import type { Oracle, Subject } from "../../subject.ts";
import { type Entry, entriesOf, match, newestExplains, type Store, send, skipTo } from "../etcd/store.ts";
import { atOnce, during, holds, type Step, type Task, typed } from "../tasks.ts";
import { actsAsHolder, expiry, following, guaranteedUntil, renewalBy, SLACKS } from "./lifetimes.ts";

/** A change at a revision, or at the next one if the response was lost. */
function changeAt(revision: number | undefined, change: Step<Store>): Step<Store> {
  return revision === undefined ? change : atOnce(skipTo(revision - 1), change);
}

function shownAt(revision: number, isShown: (entries: Entry[]) => boolean): Step<Store> {
  return atOnce(
    skipTo(revision),
    holds((store) => isShown(entriesOf(store))),
    (store) => (store.unseen ? { ...store, unseen: 0 } : store),
  );
}

/** Deletes the keys of a lease, if it has any. `revision` is the store's afterwards. */
function ending(lease: string, revision?: number): Step<Store> {
  return (store) => {
    const after = send("revoke", lease)(store) ?? store;
    return revision === undefined ? after : skipTo(revision)(after);
  };
}

/** Puts a key that has a lease of its own, with the same name. */
function created(key: string, value: number): Step<Store> {
  return atOnce(send("grant", key), send("put", { key, value, lease: key }));
}

/** The manual does not forbid that several leases expire at one revision. */
function expired(lease: string): Step<Store> {
  return (store) => {
    const after = ending(lease)(store) as Store;
    // The result is a new state in any case, since the search would take an expiry without an effect for a read.
    if (after.revision === store.revision) return { ...store, leases: after.leases };
    if (store.unseen !== store.revision) return { ...after, unseen: after.revision };
    return { ...store, leases: after.leases, entries: after.entries.toSpliced(-2, 1) };
  };
}

const lease: Oracle = {
  isLegal: typed<LeaseSignature>((history) => {
    const grants = history.byFunction("grant").filter((grant) => grant.type === "ok");
    const tasks: Task<Store>[] = [];
    for (const grant of grants) {
      const { lease: id, ttl } = grant.output;
      const uses = history.client.filter((each) => each.type !== "fail" && Object(each.input).lease === id);
      const renewals = [grant, ...uses.filter(({ f }) => f === "keepalive")].map((each) => renewalBy(each));
      const revokes = uses.filter(({ f }) => f === "revoke");
      // The leader answers renewals and inspections by itself, so they have no place among the revisions.
      for (const { f, output, invokeIndex, completeIndex, completeTime } of uses) {
        const left = Object(output).ttl;
        const isGone = f === "keepalive" ? left <= 0 : left < 0;
        if (
          isGone &&
          completeTime < guaranteedUntil(renewals) &&
          !revokes.some((each) => each.invokeIndex < completeIndex)
        )
          return false;
        if (
          f === "keepalive" &&
          left > 0 &&
          revokes.some((each) => each.type === "ok" && each.completeIndex < invokeIndex)
        )
          return false;
      }
      tasks.push(during(grant, send("grant", id)), expiry(history, renewals, ttl, expired(id)));
    }
    const puts = history.byFunction("put").filter((put) => put.type === "ok");
    for (const { input, output } of history.byFunction("recall")) {
      const due = puts.filter((put) => put.output.revision <= input.revision).map((put) => put.input);
      const isThere = ({ key }: { key: string }) => output?.keys?.includes(key);
      if (due.some((a) => due.some((b) => a.lease === b.lease && isThere(a) !== isThere(b)))) return false;
    }
    for (const each of history.client)
      if (each.f === "put")
        tasks.push(during(each, changeAt(each.output?.revision, send("put", { ...each.input, value: "" }))));
      else if (each.f === "revoke") tasks.push(during(each, ending(each.input.lease, each.output?.revision)));
      else if (each.f === "read" && each.type === "ok") {
        const shown = Object.entries(each.output.leases).map(([key, id]) => ({ key, lease: id }));
        tasks.push(
          during(
            each,
            shownAt(each.output.revision, (entries) => match(shown, entries)),
          ),
        );
      }
    return new Set(grants.map(({ output }) => output.lease)).size === grants.length && newestExplains(tasks);
  }),
  mustPass: () => false,
  // A client names only leases whose ids it has received.
  isPossible: typed<LeaseSignature>((history) => {
    const grants = history.byFunction("grant");
    return history.client.every(
      ({ input, invokeIndex }) =>
        !("lease" in input) ||
        grants.some(
          ({ output, completeIndex }) => output?.lease === input.lease && completeIndex < invokeIndex,
        ),
    );
  }),
};

const registry: Oracle = {
  isLegal: typed<RegistrySignature>((history) => {
    const listed = (revision: number, ids: readonly number[]): Step<Store> =>
      shownAt(revision, (entries) =>
        match(
          ids.map((id) => ({ key: String(id) })),
          entries,
        ),
      );
    const tasks = history.client.flatMap((each): Task<Store>[] => {
      if (each.f === "register" && each.type !== "fail") {
        const key = String(each.input.id);
        const own = following(history.client, each).filter(({ type }) => type !== "fail");
        const renewals = [each, ...own.filter(({ f }) => f === "keepalive")].map((one) => renewalBy(one));
        return [
          during(each, changeAt(each.output?.revision, created(key, 0))),
          ...own.flatMap((one) =>
            one.f === "deregister" ? [during(one, ending(key, one.output?.revision))] : [],
          ),
          expiry(history, renewals, (each.output ?? each.input).ttl, expired(key)),
        ];
      }
      if (each.type !== "ok" || (each.f !== "list" && each.f !== "follow")) return [];
      if (each.f === "follow" && hasRepeats(each.output.changes))
        return [during<Store>(each, () => undefined)];
      let { ids } = each.output;
      const steps = [listed(each.output.revision, ids)];
      for (const { revision, id, present } of each.f === "follow" ? each.output.changes : []) {
        ids = present ? [...new Set([...ids, id])] : ids.filter((other) => other !== id);
        steps.push(listed(revision, ids));
      }
      return [during(each, ...steps)];
    });
    return newestExplains(tasks);
  }),
  mustPass: () => false,
  isPossible: (history) =>
    actsAsHolder(history, "register", ["keepalive", "deregister"]) &&
    history.byFunction("follow").every(({ output }) => {
      const { revision, changes = [], reached } = Object(output);
      return reached === (changes.at(-1)?.revision ?? revision);
    }),
};

/** Each candidate has a key, and the oldest key leads. A write whose response was lost has the revision that others saw. */
const election: Oracle = {
  isLegal: typed<ElectionSignature>((history) => {
    const viewsOf = ({ f, output = [] }: Operation<ElectionSignature>): readonly View[] =>
      f === "observe" || f === "follow" ? ([output].flat() as View[]) : [];
    const leaders = history.client.flatMap(viewsOf).map(({ leader }) => leader);
    const seenAt = (value: number): number | undefined =>
      leaders.find((each) => each?.value === value)?.changed;
    const seen = ({ revision, leader }: View): Step<Store> =>
      shownAt(revision, (entries) => {
        const [oldest] = entries.toSorted((a, b) => a.createRevision - b.createRevision);
        return same(
          leader,
          oldest ? { term: oldest.createRevision, value: oldest.value, changed: oldest.modRevision } : null,
        );
      });
    if (history.client.some((each) => hasRepeats(viewsOf(each)))) return false;
    const tasks = history.client.flatMap((each): Task<Store>[] => {
      if (each.f !== "campaign") return each.type === "ok" ? [during(each, ...viewsOf(each).map(seen))] : [];
      const { value } = each.input;
      const [key, term] = [String(value), each.output?.term ?? seenAt(value)];
      if (term === undefined) return [];
      const stands = changeAt(term, created(key, value));
      // A candidate that gives up has stood in line, and may have led without knowing it.
      if (each.type !== "ok") return [during({ ...each, type: "info" }, stands, ending(key))];
      const leads = shownAt(each.output.revision, (entries) =>
        entries.every(({ createRevision }) => createRevision >= term),
      );
      const own = following(history.client, each).filter(({ type }) => type !== "fail");
      const renewals = own.flatMap((one) => (one.f === "keepalive" ? [renewalBy(one)] : []));
      const writes = own.flatMap((one) => {
        if (one.f !== "proclaim" && one.f !== "resign") return [];
        if (one.output?.accepted === false) return during(one, skipTo(one.output.revision));
        const write =
          one.f === "resign" ? send("revoke", key) : send("put", { key, value: one.input.value, lease: key });
        return during(
          one,
          changeAt(one.output?.revision ?? (one.f === "resign" ? undefined : seenAt(one.input.value)), write),
        );
      });
      const granted = renewalBy(each, each.invokeTime + each.output.renewed);
      // A resignation ends with a revocation of the lease, whatever the guarded delete has found.
      const revoked = own.flatMap((one) =>
        one.f === "resign" ? [during({ ...one, type: "info" }, expired(key))] : [],
      );
      return [
        during(each, stands, leads),
        ...writes,
        ...revoked,
        expiry(history, [granted, ...renewals], each.output.ttl, expired(key)),
      ];
    });
    return newestExplains(tasks);
  }),
  mustPass: () => false,
  isPossible: (history) =>
    actsAsHolder(history, "campaign", ["keepalive", "proclaim", "resign"]) &&
    history.byFunction("follow").every(({ output }) => !same(output, [])),
};

const client = "etcd";

export const leases: readonly Subject[] = [
  {
    workload: "lease",
    client,
    options: { ...SLACKS, maxTtl: 2, pool: 2 },
    plan: { duration: 2, rate: 15 },
    oracle: lease,
  },
  {
    workload: "registry",
    client,
    options: { ...SLACKS, maxTtl: 2, renewals: 1, maxLifetimeMs: 300 },
    isSmall: (history) => history.byFunction("register").length < 7,
    oracle: registry,
  },
  {
    workload: "election",
    client,
    options: { ...SLACKS, maxLifetimeMs: 300 },
    plan: { duration: 1.5 },
    oracle: election,
  },
];
