/** Alarms, compaction, and what administrators ask of a member. */
import type {
  Alarm,
  AlarmRequest,
  ClusterRequest,
  DowngradeRequest,
  UnknownEnumRequest,
} from "../../client/request.ts";
import { type ApiRequest, mayWrite, type Served, serviceOf } from "../signature.ts";
import * as error from "./errors.ts";
import { partsOf } from "./keys.ts";
import { compare, type State } from "./state.ts";

export type MaintenanceRequest =
  | ClusterRequest
  | DowngradeRequest
  | UnknownEnumRequest
  | Extract<
      ApiRequest,
      { readonly kind: "compact" | "alarm" | "status" | "hash" | "hash-kv" | "defragment" | "snapshot" }
    >;

type Seen = {
  readonly members?: readonly string[];
  readonly bytes?: number;
  readonly raftIndex?: number;
  readonly raftAppliedIndex?: number;
  readonly compactRevision?: number;
};

/** Members that no cluster has. */
export const STRANGERS: readonly string[] = ["281474976710655", "281474976710654"];

/** No release refuses a comparison that does not exist, and what it yields is not documented. */
const UNKNOWN_ENUMS: { readonly [field in UnknownEnumRequest["field"]]: readonly string[] } = {
  "sort-order": [error.INVALID_SORT],
  "sort-target": [error.INVALID_SORT],
  "compare-result": [],
  "compare-target": [],
  "alarm-action": [error.UNKNOWN_ALARM_ACTION],
  "alarm-type": [error.UNKNOWN_ALARM_TYPE],
  "downgrade-action": [error.UNKNOWN_METHOD],
};

/** `seen` is the server's response: it is taken where the server has a choice. */
export function runMaintenance(
  state: State,
  request: MaintenanceRequest,
  errors: error.Errors,
  seen: Seen = {},
): readonly [after: State, response: Served["response"]] {
  const { head, compacted } = state;
  switch (request.kind) {
    case "compact":
      errors.require(request.revision > head.revision, error.FUTURE_REVISION);
      errors.require(compacted > 0 && request.revision <= compacted, error.COMPACTED);
      errors.allow(request.revision <= 0, error.COMPACTED);
      return [{ ...state, compacted: Math.max(compacted, Math.min(request.revision, head.revision)) }, {}];
    case "hash-kv": {
      const { revision = 0 } = request;
      errors.require(revision > head.revision, error.FUTURE_REVISION);
      // From 3.5 on, etcd keeps the hash that it took at each recent compaction, with the compaction before that one.
      // Faults compact too, so the model does not know all such revisions.
      const isKept = revision > 0 && revision <= compacted && (seen.compactRevision ?? revision) < revision;
      if (isKept) return [state, {}];
      errors.require(revision > 0 && revision < compacted, error.COMPACTED);
      errors.allow(revision > 0 && revision === compacted, error.COMPACTED);
      // A fault may have compacted further.
      return [state, { compactRevision: Math.max(compacted, seen.compactRevision ?? 0) }];
    }
    case "alarm":
      return runAlarm(state, request);
    case "status": {
      // Every revision took an entry of the log.
      const index = (told = 0): number => Math.max(told, head.revision - 1);
      return [
        state,
        {
          alarms: state.alarms,
          raftIndex: index(seen.raftIndex),
          raftAppliedIndex: index(seen.raftAppliedIndex),
        },
      ];
    }
    case "snapshot":
      return [state, { bytes: Math.max(1, seen.bytes ?? 0) }];
    case "member-list":
      return [state, { members: seen.members?.length ? [...new Set(seen.members)] : ["a member"] }];
    case "hash":
    case "defragment":
      return [state, {}];
    // It is sent only with versions that no release can go back to.
    case "downgrade": {
      const { action, version } = request;
      const isVersion = /^\d+\.\d+(\.\d+)?$/.test(version);
      errors.require(action !== "cancel", isVersion ? error.INVALID_VERSION : error.MALFORMED_VERSION);
      // Newer releases only log it.
      errors.allow(action === "cancel", error.NO_DOWNGRADE);
      return [state, {}];
    }
    case "unknown-enum":
      errors.require(true, ...UNKNOWN_ENUMS[request.field]);
      errors.allow(
        state.alarms.some(({ alarm }) => alarm === "corrupt"),
        error.CORRUPT,
      );
      return [state, {}];
    // A fault may have removed a member that existed.
    case "move-leader":
      errors.require(STRANGERS.includes(request.id), error.BAD_TRANSFEREE, error.NOT_LEADER);
      errors.allow(true, error.BAD_TRANSFEREE, error.NOT_LEADER);
      return [state, {}];
    default:
      errors.require(!STRANGERS.includes(request.id), error.NOT_LEARNER);
      errors.require(true, error.MEMBER_NOT_FOUND);
      return [state, {}];
  }
}

/** The order in which the model and the client list alarms; etcd has none. */
export function byAlarm(a: Alarm, b: Alarm): number {
  return compare(a.alarm, b.alarm) || compare(a.member, b.member);
}

function runAlarm(
  state: State,
  { action, member, alarm }: AlarmRequest,
): readonly [State, Served["response"]] {
  const { alarms } = state;
  if (action === "get")
    return [state, { alarms: alarms.filter((one) => alarm === "none" || one.alarm === alarm) }];
  if (alarm === "none") return [state, { alarms: [] }];
  const named: Alarm = { member, alarm };
  const others = alarms.filter((one) => byAlarm(one, named) !== 0);
  if (action === "activate")
    return [{ ...state, alarms: [...others, named].sort(byAlarm) }, { alarms: [named] }];
  return [{ ...state, alarms: others }, { alarms: others.length < alarms.length ? [named] : [] }];
}

/** NOSPACE stops what could add data, in whichever branch; CORRUPT stops every change of keys and leases. */
export function checkAlarms({ alarms }: State, request: ApiRequest, errors: error.Errors): void {
  const service = serviceOf(request);
  if (alarms.length === 0 || (service !== "kv" && service !== "lease")) return;
  const raised = (type: Alarm["alarm"]): boolean => alarms.some(({ alarm }) => alarm === type);
  const parts = request.kind === "txn" ? partsOf(request) : [request];
  const adds = parts.some(({ kind }) => kind === "put" || kind === "lease-grant");
  errors.require(raised("nospace") && adds, error.NO_SPACE);
  errors.require(raised("corrupt") && mayWrite(request), error.CORRUPT);
  errors.allow(raised("corrupt"), error.CORRUPT);
}
