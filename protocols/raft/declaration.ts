/** How a system declares that its nodes speak Raft. */
import { isObject } from "../../core/history/json.ts";
import { suggestion } from "../../core/plan/names.ts";
import { UsageError } from "../../core/usage-error.ts";

/**
 * The name of a field in Raft's messages. Most names are those of the Raft paper. `type` is the field that says which
 * RPC a message belongs to. `entryTerm` and `command` are the term and the command of one log entry. `conflict` is true
 * in a response to AppendEntries if the follower refused because it lacks the entry at `prevLogIndex`, and not for
 * another reason, such as being busy.
 */
export type RaftField =
  | "type"
  | "term"
  | "candidateId"
  | "lastLogIndex"
  | "lastLogTerm"
  | "voteGranted"
  | "leaderId"
  | "prevLogIndex"
  | "prevLogTerm"
  | "entries"
  | "entryTerm"
  | "command"
  | "leaderCommit"
  | "success"
  | "conflict"
  | "matchIndex"
  | "lastIncludedIndex";

export const FIELDS: readonly RaftField[] = [
  ...(["type", "term", "candidateId", "lastLogIndex", "lastLogTerm", "voteGranted", "leaderId"] as const),
  ...(["prevLogIndex", "prevLogTerm", "entries", "entryTerm", "command", "leaderCommit"] as const),
  ...(["success", "conflict", "matchIndex", "lastIncludedIndex"] as const),
];

/** Reads a parsed message, or an entry. `route` is the path of its request, and empty on plain TCP. */
// biome-ignore lint/suspicious/noExplicitAny: only the store's author knows the shape of its messages
export type RaftReader = (message: any, route: string) => unknown;

/** The value of a system's `protocol`, for messages that differ from those of the Raft paper. */
export interface RaftProtocol {
  readonly name: "raft";
  /**
   * Maps the paper's fields to those of your messages, as in `{ voteGranted: "granted" }`. Each value is a name, a list
   * of names to try, or a function that reads the field from a message. Names match regardless of case, underscores and
   * dashes, and are also found in objects nested up to three levels deep. If your mapping finds no value in a message,
   * Faultline looks for the paper's name.
   */
  readonly fields?: { readonly [field in RaftField]?: string | readonly string[] | RaftReader };
  /**
   * Returns true for a request or a one-way message that does not count, such as a pre-vote or one of another group. Its
   * third argument has the message's `port`, `query` and `headers`, and the `handshake` of its connection.
   */
  // biome-ignore lint/suspicious/noExplicitAny: as for RaftReader
  readonly ignore?: (message: any, route: string, via?: any) => unknown;
  /** For gRPC: the .proto file or files, from the project's folder. */
  readonly proto?: string | readonly string[];
  /**
   * Says which nodes make a quorum. With "fixed", a quorum is a majority of all nodes that the test has not removed.
   * Use "dynamic" if the set of voters may be different; Faultline then skips the Raft rules that count majorities. By
   * default, Faultline infers the voters from the messages, and does not report a quorum as too small if learners or a
   * membership change could explain it.
   */
  readonly membership?: "fixed" | "dynamic";
}

interface Declaring {
  readonly name: string;
  readonly protocol?: "raft" | RaftProtocol | undefined;
  readonly services?: object | undefined;
  readonly quorum?: "all" | "majority" | undefined;
}

const isNames = (value: unknown): boolean =>
  [value].flat().every((each) => typeof each === "string" && each !== "");

/** For each setting, the test of its value and an example. */
const SETTINGS: { readonly [name in keyof RaftProtocol]-?: readonly [(value: unknown) => boolean, string] } =
  {
    name: [(value) => value === "raft", '"raft"'],
    fields: [isObject, '{ voteGranted: "granted" }'],
    ignore: [(value) => typeof value === "function", "(message) => message.dryRun"],
    proto: [isNames, '"proto/raft.proto"'],
    membership: [(value) => value === "fixed" || value === "dynamic", '"fixed" or "dynamic"'],
  };

/** The declaration of a system that has one, in its long form. Throws UsageError. */
export function raftOf({ name, protocol, services }: Declaring): RaftProtocol {
  const refuse = (why: string): never => {
    throw new UsageError(`system ${name}: ${why}`);
  };
  if (services !== undefined)
    refuse("it has services, and so no protocol; test the store as a system of its own");
  if (protocol === "raft") return { name: protocol };
  if (!isObject(protocol) || protocol.name !== "raft")
    return refuse(
      'its protocol is unknown; write protocol: "raft", or protocol: { name: "raft", fields: { … } }',
    );
  for (const [key, value] of Object.entries(protocol)) {
    if (!Object.hasOwn(SETTINGS, key))
      refuse(`protocol has no field ${key}; ${suggestion(key, Object.keys(SETTINGS))}`);
    const [isRight, example] = SETTINGS[key as keyof RaftProtocol];
    if (value !== undefined && !isRight(value))
      refuse(`protocol.${key} has a wrong value; write ${key}: ${example}`);
  }
  for (const [key, value] of Object.entries(protocol.fields ?? {})) {
    if (!FIELDS.includes(key as RaftField))
      refuse(`protocol.fields: Raft has no field ${key}; ${suggestion(key, FIELDS)}`);
    if (value !== undefined && typeof value !== "function" && !isNames(value))
      refuse(
        `protocol.fields.${key} has a wrong value; write the field's name in the store, or a function of the message`,
      );
  }
  return protocol;
}

/** Raft serves with a majority, unless the system says otherwise. */
export function withQuorum<System extends Declaring>(system: System): System {
  return system.protocol && !system.quorum ? { ...system, quorum: "majority" } : system;
}
