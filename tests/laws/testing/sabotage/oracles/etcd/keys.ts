/** The oracles of the workloads that read and write keys, and whose responses name revisions. */
import type { ConfigSignature, Part } from "../../../../../../checkers/coordination/config.ts";
import type { PermissionsSignature } from "../../../../../../checkers/etcd/authorization.ts";
import type { ReplicaSignature } from "../../../../../../checkers/etcd/replica.ts";
import type { SnapshotSignature } from "../../../../../../checkers/etcd/snapshot.ts";
import type { MonotonicSignature } from "../../../../../../checkers/ordering/monotonic.ts";
import type { History, Operation } from "../../../../../../core/history/history.ts";
import type { Json } from "../../../../../../core/history/op.ts";
import { hasRepeats, same } from "../../parts.ts";
import type { Oracle, Subject } from "../../subject.ts";
import { lastReads } from "../operations.ts";
import { atOnce, canHappen, during, holds, type Step, type Task, typed } from "../tasks.ts";
import {
  type Entry,
  entriesOf,
  keepsWrites,
  match,
  type Store,
  send,
  skipTo,
  stale,
  storeExplains,
} from "./store.ts";
import { lookingOn, mayBeCutOff } from "./streams.ts";

/** The store may have been used before the run, so it starts at any revision. */
function usedStoreExplains({ client }: Pick<History, "client">, tasks: readonly Task<Store>[]): boolean {
  const named: number[] = client.flatMap(({ output }) => Object(output).revision ?? []);
  // A corruption may have added 1,000 to a revision, and the store need not start there.
  return [...new Set([1, ...named.flatMap((each) => (each < 1_000 ? [each - 1, each] : []))])].some((first) =>
    storeExplains(
      [{ after: -1, before: 0, steps: Array.from({ length: first }, (_, i) => skipTo(i + 1)) }, ...tasks],
      0,
    ),
  );
}

function byRevisions(tasksOf: (history: History) => Task<Store>[], prefix = ""): Oracle {
  return {
    isLegal: (history) => keepsWrites(history, prefix) && usedStoreExplains(history, tasksOf(history)),
  };
}

const register: Oracle = {
  ...byRevisions((history) =>
    history.client.flatMap((each) => {
      const { f, type, key = "", input } = each;
      const { revision, swapped, value, modRevision } = Object(each.output);
      const found = (store: Store): Entry | undefined => entriesOf(store).find((entry) => entry.key === key);
      if (f === "write") return during(each, send("put", { key, value: input }, { revision }));
      if (f === "cas") {
        const [from, to] = input as [Json, Json];
        return during<Store>(each, (store) => {
          const swaps = (found(store)?.value ?? null) === from;
          const success = swaps ? [{ kind: "put", key, value: to }] : [];
          return swaps === (swapped ?? true) ? send("txn", { success }, { revision })(store) : undefined;
        });
      }
      const isShown = (store: Store): boolean =>
        same(
          [store.revision, found(store)?.value ?? null, found(store)?.modRevision ?? 0],
          [revision, value, modRevision],
        );
      return type !== "ok" ? [] : (f === "read" ? during : stale)(each, holds(isShown));
    }),
  ),
  // The client records null and 0 for a key that does not exist.
  isPossible: ({ client }) =>
    client.every(({ output }) => (Object(output).value === null) === (Object(output).modRevision === 0)),
};

/** The puts and deletes of `mirror` and `snapshot`. */
function changes({ client }: History<SnapshotSignature>): Task<Store>[] {
  return client.flatMap((each) => {
    if (each.f === "put") return during(each, send("put", each.input, each.output));
    if (each.f !== "delete") return [];
    return during(
      each,
      send("delete", each.input, each.output && { ...each.output, deleted: Number(each.output.deleted) }),
    );
  });
}

type Copy = { readonly revision: number; readonly entries: readonly { readonly key: string }[] };

/** The keys under `place` at one revision. The keys of the pool have no slash. */
function copied({ revision, entries }: Copy, place = ""): Step<Store> {
  const isThere = ({ key }: Entry): boolean =>
    key.slice(0, key.lastIndexOf("/") + 1) === place && key !== `${place}mark`;
  const shown = entries.map((entry) => ({ ...entry, key: place + entry.key }));
  return holds((store) => store.revision === revision && match(shown, entriesOf(store).filter(isThere)));
}

/** A client keeps its copy in a map, so no key is there twice, and all keys are from the pool. */
function hasDistinctKeys({ client }: History): boolean {
  return client.every(({ output }) => {
    const keys = ((Object(output).entries ?? []) as Copy["entries"]).map(({ key }) => key);
    return new Set(keys).size === keys.length;
  });
}

/** A cache may be old, but its last look must show every acknowledged write, unless a fault has cut its watch off. */
const mirror: Oracle = {
  ...byRevisions((history) => {
    const looks = history.byFunction("look").filter(({ type }) => type === "ok");
    const healed = history.nemesis.at(-1)?.index ?? Infinity;
    const copies = looks.map((look) => {
      const own = looks.filter(({ process }) => process === look.process);
      const isLast =
        look === own.at(-1) && look.invokeIndex > healed && !mayBeCutOff(history, own[0] as Operation);
      return (isLast ? during : stale)(look, copied(look.output as Copy));
    });
    return [...changes(history as never), ...copies];
  }, "mirror/"),
  continued(history) {
    const looks = history.byFunction("look").filter(({ type }) => type === "ok");
    const lasts = new Map(looks.map((look) => [look.process, look]));
    return lookingOn(history, [...lasts.values()], ({ output = null }) => [null, output]);
  },
  isPossible: hasDistinctKeys,
};

const snapshot: Oracle = {
  ...byRevisions((untyped) => {
    const history = untyped as unknown as History<SnapshotSignature>;
    const backups = history.byFunction("backup");
    const tasks = history.client.flatMap((each) => {
      const place = `restored/${Object(each.input).id}/`;
      const revision = each.output?.revision;
      if (each.f === "discard")
        return during(each, send("delete", { key: place, end: `${place}~` }, { revision }));
      if (each.f === "restore") {
        const backup = backups.find(({ input }) => input.id === each.input.id)?.output?.entries ?? [];
        const success = [{ key: "mark", value: 0 }, ...backup].map(({ key, value }) => ({
          kind: "put",
          key: place + key,
          value,
        }));
        return during(each, send("txn", { success }, { revision }));
      }
      if (each.type !== "ok" || (each.f !== "backup" && each.f !== "verify")) return [];
      return during(each, copied(each.output, each.f === "verify" ? place : ""));
    });
    return [...changes(history), ...tasks];
  }),
  // The oracle does not read which keys a restore or a discard lists.
  mustPass: () => false,
  // Each step of a backup follows the success of the step before it.
  isPossible: (history) =>
    hasDistinctKeys(history) &&
    history.client.every((each) => {
      const before = history.client.findLast(
        ({ process, invokeIndex }) => process === each.process && invokeIndex < each.invokeIndex,
      );
      return !/^(restore|verify|discard)$/.test(each.f) || before?.type === "ok";
    }),
};

/** Only hashes are compared, and the last scan shows whether a write was lost. */
const replica: Oracle = {
  isLegal: typed<ReplicaSignature>((history) => {
    const hashes = history
      .byFunction("hash")
      .flatMap(({ input, output }) => (output ? [{ ...input, ...output }] : []));
    const agree = hashes.every((a) =>
      hashes.every(
        (b) => a.revision !== b.revision || a.compactRevision !== b.compactRevision || a.hash === b.hash,
      ),
    );
    return agree && keepsWrites(history);
  }),
};

/** A counter, whose every response is true of the revision that it names. */
const monotonic: Oracle = {
  isLegal: typed<MonotonicSignature>((history, { serializable }) => {
    type Counter = { readonly revision: number; readonly value: number };
    const increment: Step<Counter> = ({ revision, value }) => ({ revision: revision + 1, value: value + 1 });
    const last: unknown = lastReads(history as never).at(-1);
    const tasks = history.client.flatMap((each) => {
      if (each.type !== "ok") return each.f === "inc" ? during(each, increment) : [];
      const [revision, value] = each.output;
      const shown: Step<Counter> = (now) =>
        now.revision <= revision && now.value === value ? { revision, value } : undefined;
      if (each.f === "inc") return during(each, atOnce(increment, shown));
      const isFresh = each.f === "read" && (!serializable || each === last);
      return { ...during(each, shown), ...(!isFresh && { after: -1 }) };
    });
    return canHappen(tasks, { revision: -1, value: 0 });
  }),
  mustPass: (_, { workloadOptions }) => !workloadOptions.serializable,
  isPossible: typed<MonotonicSignature>(({ client }) =>
    client.every(
      ({ f, input, output }) => !output || (output.length === 2 && (f !== "read-at" || output[0] === input)),
    ),
  ),
};

const PARTS = 2;

/** The whole configuration is one register, and a follow reads it again and again. */
const config: Oracle = {
  isLegal: typed<ConfigSignature>(({ client }) => {
    if (client.some((each) => each.f === "follow" && hasRepeats(each.output ?? []))) return false;
    const seen = (view: readonly Part[]): Step<Part> => holds((now) => view.every((part) => same(part, now)));
    const tasks = client.flatMap((each) => {
      if (each.f === "update")
        return during<Part>(each, ({ version }) =>
          each.output && each.output.version !== version + 1
            ? undefined
            : { version: version + 1, token: each.input.token },
        );
      if (each.type !== "ok") return [];
      return each.f === "follow"
        ? during(each, ...each.output.map(seen))
        : each.f === "read"
          ? during(each, seen(each.output))
          : [];
    });
    return canHappen(tasks, { version: 0, token: -1 });
  }),
  isPossible: typed<ConfigSignature>((history) => {
    const follows = history.byFunction("follow").flatMap(({ output }) => (output ? [output] : []));
    const reads = history.byFunction("read").flatMap(({ output }) => (output ? [output] : []));
    return (
      follows.every((views) => views.length > 0) &&
      [...follows.flat(), ...reads].every(
        (view) => view.length === PARTS && view.every(({ version, token }) => version > 0 || token === -1),
      )
    );
  }),
};

/** Each act is compared by itself with the settings of its user. A setting is the role, or the access to a span. */
const rights: Oracle = {
  isLegal: typed<PermissionsSignature>((history) => {
    type Settings = { readonly [name: string]: string };
    const enabled = history.byFunction("setup").find(({ type }) => type === "ok")?.completeIndex ?? Infinity;
    return history.byFunction("act").every((act) => {
      if (act.type !== "ok" || act.invokeIndex < enabled) return true;
      const settings = history.client.flatMap((each) => {
        const { user, from, to, access = "" } = Object(each.input);
        if (each.f === "act" || user !== act.input.user) return [];
        const change = from === undefined ? { role: each.f } : { [`${from} ${to}`]: access };
        return during<Settings>(each, (now) => ({ ...now, ...change }));
      });
      const { from, to, access } = act.input;
      const covers = (now: Settings, key: number, need: string): boolean =>
        Object.entries(now).some(([span, given]) => {
          const [first, end] = span.split(" ").map(Number) as [number, number];
          return first <= key && key < end && given.includes(need);
        });
      const permits = (now: Settings): boolean =>
        now.role !== "suspend" &&
        Array.from({ length: to - from }, (_, i) => from + i).every((key) =>
          (access === "both" ? ["read", "write"] : [access]).every((need) => covers(now, key, need)),
        );
      const decided = holds<Settings>((now) => permits(now) === act.output.allowed);
      return canHappen([...settings, during(act, decided)], { role: "suspend" });
    });
  }),
  // Only a user whose enrolment has succeeded goes on to act.
  isPossible: typed<PermissionsSignature>((history) =>
    history
      .byFunction("act")
      .every(({ input }) =>
        history.byFunction("enrol").some((each) => each.type === "ok" && each.input.user === input.user),
      ),
  ),
};

const client = "etcd";

/** A run without an acknowledged write shows nothing of the revisions, and many unknown outcomes take too long. */
const isSmall = ({ client: all }: History): boolean =>
  all.filter(({ type }) => type === "info").length < 5 &&
  all.some(({ f, type }) => /^(put|write)$/.test(f) && type === "ok");

export const keys: readonly Subject[] = [
  { workload: "register", client, options: { keys: 2, staleRead: 3 }, isSmall, oracle: register },
  { workload: "mirror", client, options: { keys: 2 }, plan: { rate: 15 }, isSmall, oracle: mirror },
  { workload: "snapshot", client, options: { keys: 2, page: 1 }, oracle: snapshot },
  { workload: "replica", client, options: { keys: 2, every: 4 }, oracle: replica },
  { workload: "monotonic", client, oracle: monotonic },
  { workload: "monotonic", client, options: { serializable: true }, isRare: true, oracle: monotonic },
  { workload: "config", client, options: { parts: PARTS, maxLifetimeMs: 300 }, oracle: config },
  { workload: "rights", client, options: { users: 1, keys: 2 }, plan: { duration: 2 }, oracle: rights },
];
