/** The standard names of anomalies, and how each is stated with the values of its facts. */

/** What a system says of an anomaly of its own checkers. */
export interface Entry {
  /**
   * What went wrong, as a clause. `{field}` stands for a field of the anomaly's facts; a part in `[brackets]` is left
   * out if one of its fields is missing.
   */
  readonly what: string;
  /** The standard name, if it differs from the checker's. */
  readonly known?: string;
  /** Its name where the contradicting responses came from the sides of two leaders. */
  readonly ofTwoLeaders?: string;
}

/** The first clause applies whose fields the anomaly has. */
export type Wording = readonly [title: string, ...clauses: string[]];

/** The clause for the models of locks. */
const IN_STATE = "client {process} {operation}[ on key {key}] while it was {state}";
const HOLDERS: Wording = [
  "Mutual exclusion violated",
  "clients {processes} held the lock at the same time",
  "client {twice} was given the lock again while it still held the lock",
  IN_STATE,
  "two clients held the lock at the same time",
];
const SHARED: Wording = ["Duplicate revision", "two writes were acknowledged with revision {revision}"];
const FORKED = [
  "[{key} at ]revision {revision} is both {value} and {otherValue}",
  "responses disagree about[ {key} at] revision {revision}",
];
const BEHIND = "returned {key} as of revision {seenRevision}, missing revision {missedRevision}";
const OVERTAKEN = "a response has revision {revision}, although {earlierRevision} was returned earlier";
const NEVER_WRITTEN = "{value} was observed[ in {key}], but no write accounts for it";
const ABORTED: Wording = [
  "Aborted read (G1a)",
  "{value} was observed[ in {key}], although its write had failed",
];
const LOST_UPDATE = "two updates[ of {key}] both started from {from}";
const BYPASS: Wording = ["Permission bypass", "[{user}'s ]{request} request was served without permission"];
const ACCEPTED = "a {request} request was served instead of being rejected";
const REFUSED = 'a {request} request was refused[ with "{error}"]';
const MISMATCH = "the response to a {request} request differs from the model's";
const EVENT = "the event of[ {key} at] revision {revision}";

/** By the checkers' names, from severe to mild. A title alone takes its clause from the checker's explanation. */
const ANOMALIES: { readonly [name: string]: Wording } = {
  "duplicate effect": ["Duplicate effect", "{id} took effect {count} times"],
  "lost effect": ["Lost effect", "{id} never took effect"],
  "effect without commit": ["Effect without commit", "{id} has an effect, but no committed row"],
  "effect of a failed write": ["Effect of a failed write", "{id} has an effect, although its write failed"],
  "unexpected effect": ["Unexpected effect", "{id} has an effect, but no client requested it"],
  "lost row": ["Lost write", "{id} was acknowledged, but has no committed row"],
  "leaderless election": ["No leader", "no leader had an effect for {elapsedNs} without a fault"],
  "overlapping terms": ["Two leaders", "the terms {term} and {otherTerm} overlap"],
  "invariant violation": [
    "Invariant violated",
    "{property} does not hold for {f}: {error}",
    "{property} does not hold for {f}, which returned {value}",
  ],
  "failed assertion": ["Assertion failed", "in {f}, {error}"],
  "wrong final state": [
    "Wrong final state",
    "{property} does not hold[ on {replica}]: {error}",
    "{property} does not hold[ on {replica}] for the state {value}[ ({writes})]",
  ],
  "two holders at once": HOLDERS,
  "lost lock renewed": [
    "Lost lock renewed",
    "client {process} renewed its lease after the lock had passed to client {otherProcess}",
  ],
  "two holders at once, or a token that went back": [
    "Fenced lock violated",
    IN_STATE,
    "two holders overlap, or the later one's token is not greater",
  ],
  "two leaders at once": ["Two election winners", "two clients led at once, in terms {terms}"],
  "two leaders in one term": ["Two election winners", "two clients won term {term}"],
  "two writes share a revision": SHARED,
  "shared revision": SHARED,
  "one revision, two values": ["Divergent history", ...FORKED],
  "divergent state": ["Divergent history", ...FORKED],
  "divergent event": ["Divergent history", `clients disagree about ${EVENT}`],
  "replicas differ": ["Replica divergence", "{nodes} have different hashes at revision {revision}"],
  "diverged nodes": [
    "Replica divergence",
    "in the end, {difference}",
    "the final reads of key {key} return {value} and {otherValue}",
  ],
  "lost update": [
    "Lost update",
    LOST_UPDATE,
    "{key} was seen as of revision {seenRevision}, missing its change at revision {missedRevision}",
    "an increment returned {repeated}, the value before it",
  ],
  "lost update under lock": [
    "Lost update",
    "a write under the lock started from {value} after {newerValue} was written",
    "the counter is {value} after {least} acknowledged increments",
  ],
  "garbage read": ["Garbage read", NEVER_WRITTEN],
  "dirty write": ["Dirty write (P0)", "two transactions overwrote each other[ in rows {rows}]"],
  "dirty read": ["Dirty read (P1)", "a transaction read the uncommitted value[ {value} of row {row}]"],
  "non-repeatable read": ["Non-repeatable read (P2)", "two reads of row[ {row}] differ in one transaction"],
  phantom: ["Phantom (P3)", "one of two equal queries in a transaction found row[ {row}]"],
  "read skew": ["Read skew (A5A)", "a transaction saw only half of another's writes[ to rows {rows}]"],
  "predicate write skew": ["Predicate write skew (G2)", "two queries missed each other's inserts"],
  "lost commit": [
    "Lost commit",
    "the committed append of {element} to {key} is gone",
    "the committed write of {newerValue} to {key} is gone",
    "the final balances lack {transfers} of the acknowledged transfers",
  ],
  "corrupt value": ["Corrupt value", "the store returned bytes that nobody wrote"],
  "lost initial data": ["Lost data", "keys that were written before the load are gone[ on {node}]"],
  "lost write": [
    "Lost write",
    "the acknowledged write of {newerValue}[ to {key}] is gone",
    "{key} is missing at revision {revision}, although it was written at revision {missedRevision}",
    "the store is back at revision {revision}, although {earlierRevision} was acknowledged",
    "responses disagree on whether {key} exists at revision {revision}",
  ],
  "lost message": [
    "Lost write",
    "message {element} at offset {offset} of {key} was never polled",
    "message {element} of {key} is gone[, or takes longer than the {settleNs} of settleMs]",
  ],
  "lagging poll": [
    "Lagging poll",
    "message {element} of {key} could not be polled {elapsedNs} after its send[, but settleMs allows only {settleNs}]",
  ],
  "delivery after its ack": [
    "Redelivery after an ack",
    "element {element} came again after its ack was confirmed",
  ],
  "acknowledged, not carried out as sent": [
    "Altered or lost write",
    "the log holds an acknowledged {request} with a change to its {fields}",
    "an acknowledged {request} is not in the log as it was sent",
  ],
  "lost element": [
    "Lost write",
    "element {element} vanished with all {wiped} elements of the set",
    "element {element} is gone[, or takes longer than the {redeliveryNs} of redeliveryMs]",
  ],
  "missed event": [
    "Lost watch event",
    "a watch never received the {change} of {key} at revision {revision}",
    "a watch skipped changes of {key} before revision {upTo}",
    "a watch reached revision {reached} without a change of {key}",
    "a watch skipped revisions {revision} to {lastRevision}",
    "a watch skipped revision {revision}",
    "a watch reached revision {upTo} without the {change} of instance {instance}",
  ],
  "deleted element": ["Deleted element returned", "a read has {element} after it was deleted"],
  "wrong total": [
    "Wrong total",
    "the accounts sum to {value} instead of {expected}, as if the transfer of {amount} from {from} to {to} were torn: only its {half} shows",
    "the accounts sum to {value} instead of {expected}",
  ],
  "unexplained balance": [
    "Unexplained balance",
    "account {key} holds {value} instead of {expected}, and no transfer explains that",
    "account {key} holds {value}, which no subset of the earlier transfers explains",
    "a transfer of {amount} was refused for lack of money, but account {key} never held less than {least}",
  ],
  "impossible balances": [
    "Duplicate or lost transfer",
    "the final balances do not fit the {transfers} acknowledged transfers",
  ],
  "missing account": ["Missing account", "a read found no balance for {accounts}"],
  "negative balance": ["Negative balance", "account {key} holds {value}"],
  "cas that should have failed": [
    "Lost update",
    "a compare-and-set[ of {key}] succeeded from {value} after the value had become {newerValue}",
  ],
  "cas that should have succeeded": [
    "Spurious CAS failure",
    "it failed although the value[ of {key}] was {value}",
  ],
  "aborted read": ABORTED,
  "failed yet applied": ["Failed write applied", "a failed {request} was applied at index {index}"],
  "refused transaction took effect": ["Failed write applied", "a refused transaction wrote {value} to {key}"],
  "write applied twice": ["Duplicate write", "a put of {key} has revisions {earlierRevision} and {revision}"],
  "counted twice": ["Duplicate write", "the counter is {value} after at most {most} increments"],
  "applied twice": ["Duplicate write", "one {request} was applied at indexes {indexes}"],
  "duplicated element": ["Duplicate element", "{value} was returned more often than it was added"],
  "value never written": ["Garbage read", NEVER_WRITTEN],
  "unexpected element": ["Garbage read", NEVER_WRITTEN],
  "phantom event": ["Phantom watch event", "no write explains the {change} of {key} at revision {revision}"],
  "gone early": ["Early lease expiry", "lease {lease} was reported gone with at least {leftNs} left"],
  "wrong ttl": ["Wrong remaining TTL", "lease {lease} was reported to have {leftNs} left"],
  "key not listed": ["Key missing from its lease", "lease {lease} did not list its key {key}"],
  "lease came back": ["Lease resurrection", "lease {lease} was reported gone, and renewed later"],
  "keepalive of a revoked lease": ["Lease resurrection", "lease {lease} was renewed after its revocation"],
  "put under a revoked lease": ["Lease resurrection", "{key} was attached to revoked lease {lease}"],
  "key outlived its lease": ["Key outlived its lease", "key[ {key}] remains after lease {lease} was revoked"],
  "keys parted from their lease": ["Non-atomic lease expiry", "{keys} of lease {lease} did not go together"],
  "fencing token went back": ["Non-monotonic fencing token", "{token} was issued after {earlierToken}"],
  "read from the future": [
    "Future read",
    "the state of revision {revision} shows[ {key} from] revision {seenRevision}",
    "{value} was read[ from {key}] before its write was invoked",
  ],
  "revision from the future": [
    "Future read",
    "the state of revision {revision} shows {key} from revision {seenRevision}",
  ],
  "stale read": [
    "Stale read",
    "a read[ of {key}] returned {value} after the value had become {newerValue}",
    OVERTAKEN,
    `a read ${BEHIND}`,
    "a read missed element {element}, which was already visible",
  ],
  "stale value": [
    "Stale read",
    `a response ${BEHIND}`,
    "a response has an outdated version of {key} at revision {revision}",
  ],
  "revision did not grow": [
    "Non-monotonic revision",
    OVERTAKEN,
    "a write did not advance revision {revision}",
  ],
  "version went back": ["Non-monotonic version", "version {version}[ of {key}] came after {earlierVersion}"],
  "event out of order": [
    "Reordered watch events",
    "a watch received revision {revision} after revision {earlierRevision}",
    "a watch received the events of revision {revision} out of order",
  ],
  "repeated version": ["Duplicate watch event", "a watch received version {version} twice"],
  "duplicate event": ["Duplicate watch event", `a watch received ${EVENT} twice`],
  "revision split over responses": ["Non-atomic watch response", "revision {revision} arrived in pieces"],
  "unfinished response": ["Non-atomic watch response", "a fragment up to revision {revision} has no sequel"],
  "event behind a bookmark": [
    "Premature progress notification",
    `it overtook ${EVENT}`,
    "a watch was canceled as compacted at revision {compacted}, after progress up to {progress}",
  ],
  "event before the start": [
    "Early watch event",
    "a watch from revision {start} received revision {revision}",
  ],
  "event outside the filter": [
    "Unrequested watch event",
    `a watch received ${EVENT}, which its request excludes`,
  ],
  "bookmark went back": ["Stale progress notification", "revision {progress} came after {earlierRevision}"],
  "bookmark before the start": [
    "Early progress notification",
    "a watch from {start} got revision {progress}",
  ],
  "wrong previous value": ["Wrong prevKV", `${EVENT} has a wrong or unrequested previous value`],
  "missing previous value": ["Missing prevKV", `${EVENT} lacks the previous value`],
  "nonlinearizable history": [
    "Linearizability violation",
    "no order of operations[ on key {key}] explains that client {process} {operation}[, even with the help of {usedUp} writes of unknown outcome]",
    "no order of {operations} operations[ on key {key}] explains their results",
  ],
  "release of a lock not held": [
    "Invalid lock release",
    IN_STATE,
    "a client released a lock that it did not hold",
  ],
  "refusal of a free lock": ["Free lock refused", IN_STATE, "a client was refused a lock that was free"],
  "refusal of its holder": ["Lock release refused", IN_STATE, "the holder could not release its lock"],
  "revision without a write": [
    "Revision gap",
    "no write accounts for revision {revision}",
    "there are more revisions up to {upTo} than writes",
  ],
  "wrong revision": [
    "Wrong revision",
    "{key} is shown with revision {seenRevision}, but was written at {writtenRevision}",
    "{key} is shown with revision {seenRevision}, at which no write changed it",
    MISMATCH,
  ],
  "impossible version": ["Wrong key version", "{key} has inconsistent metadata at revision {revision}"],
  "wrong count": ["Wrong key count", "a response at revision {revision} miscounts its keys"],
  "wrong answer": ["Wrong response", "a response at revision {revision} does not match its request"],
  "wrong order": ["Wrong sort order", "a range at revision {revision} has the wrong keys or order"],
  "guard that should have held": [
    "Spurious comparison failure",
    "all comparisons hold at revision {revision}",
  ],
  "wrong lease": ["Wrong lease", "{key} is attached to another lease than it was put with"],
  "put under a missing lease": ["Unknown lease accepted", "no grant accounts for it at revision {revision}"],
  "lease granted twice": ["Duplicate lease", "lease {lease} was granted while it existed"],
  "lease id given twice": ["Duplicate lease", "two grants returned id {lease}"],
  "revocation of a missing lease": ["Unknown lease revoked", "no grant accounts for revoking lease {lease}"],
  "read of what was compacted": [
    "Compacted revision served",
    "{revision} was read after compacting {compacted}",
  ],
  "compaction went back": ["Non-monotonic compaction", "revision {revision} was compacted after {compacted}"],
  "false compaction": [
    "Spurious compaction error",
    "revision {revision} was refused, but no compaction covers it",
    "a watch was canceled for a compaction at revision {compacted} that no client requested",
  ],
  "refusal of a past revision": ["Spurious future-revision error", "revision {revision} already existed"],
  "missed delete at a compaction": [
    "Lost watch event",
    "a watch never received the delete of {key} at revision {revision}, where it started",
  ],
  "needless cancellation": [
    "Spurious compaction error",
    "compacting {compacted} keeps the watch's revision {start}",
  ],
  "wrong header revision": [
    "Wrong response header",
    "a response in a watch or a transaction names a revision that the store did not have then",
  ],
  "wrong lease in event": ["Wrong watch event", `${EVENT} names another lease than its put`],
  "wrong create flag": ["Wrong key version", `${EVENT} has an inconsistent version or create revision`],
  "lock without ownership": ["Lock without ownership", "the lock was granted although {key} was gone"],
  "write behind the fence": [
    "Fencing violated",
    "token {token} was accepted after {earlierToken} was issued",
  ],
  "term went back": ["Non-monotonic election term", "term {token} was won after term {earlierToken}"],
  "past leader": [
    "Inconsistent election",
    "clients disagree whether term {term} is over by revision {revision}",
  ],
  "leader lost early": [
    "Early leadership loss",
    "term {term} ended with {leftNs} or more left of its lease",
    "term {term} ended, but its lease was renewed later",
  ],
  "divergent observation": ["Divergent history", "clients saw different leaders at revision {revision}"],
  "stale observation": ["Stale read", OVERTAKEN],
  "stale proclamation": ["Stale read", "the outdated proclamation {value} was shown at revision {revision}"],
  "wrong proclamation": ["Wrong proclamation", "{value} was shown with the wrong term or revision"],
  "refused proclamation": ABORTED,
  "proclamation from nowhere": ["Garbage read", NEVER_WRITTEN],
  "vanished entry": [
    "Early lease expiry",
    "instance {instance} was gone with at least {leftNs} left",
    "instance {instance} was gone, but its lease was renewed later",
  ],
  "lingering entry": [
    "Key outlived its lease",
    "instance {instance} was still listed {elapsedNs} too long",
    "instance {instance} exists at revision {revision} despite its deregistration",
  ],
  "diverging views": ["Divergent history", "instance {instance} is gone and present by revision {revision}"],
  "entry from nowhere": ["Garbage read", "no registration accounts for instance {instance}"],
  "wrong response header": ["Wrong response header", "an id or the term is missing or inconsistent"],
  "stale response": ["Stale read", "a {request} request was served from an outdated state"],
  "refused transaction applied": [
    "Failed write applied",
    'a {request} was refused[ with "{error}"], but a later response shows its effect',
  ],
  "denied transaction applied": [
    "Denied write applied",
    "a {request}[ by {user}] was denied, but a response of another node shows its effect",
  ],
  "wrong key-value response": ["Wrong key-value response", MISMATCH],
  "wrong lease response": ["Wrong lease response", MISMATCH],
  "wrong auth response": ["Wrong auth response", MISMATCH],
  "wrong maintenance response": ["Wrong maintenance response", MISMATCH],
  "stale hash": ["Stale hash", "a hash of the store was taken before its last compaction"],
  "wrong lease in keys-only range": ["Wrong lease in a keys-only range", MISMATCH],
  "wrong lock owner": ["Wrong lock owner", "a lock went to another client than the first in its queue"],
  "permission bypass": BYPASS,
  "permission bypass in nested transaction": BYPASS,
  "permission bypass by put in transaction": BYPASS,
  "permission bypass by lease request": BYPASS,
  "permission bypass by maintenance request": BYPASS,
  "permission bypass by deleted user": BYPASS,
  "permission bypass under alarm": BYPASS,
  "permission bypass by watch": ["Permission bypass", "a user watched keys without permission to read them"],
  "alarm ignored": ["Alarm ignored", ACCEPTED],
  "alarm ignored by nested transaction": ["Alarm ignored", ACCEPTED],
  "duplicate key accepted": ["Duplicate key accepted", ACCEPTED],
  "empty permission range accepted": ["Empty permission range accepted", ACCEPTED],
  "unavailable revision served": ["Unavailable revision served", ACCEPTED],
  "invalid request accepted": ["Invalid request accepted", ACCEPTED],
  "permitted request denied": ["Permitted request denied", REFUSED],
  "available revision refused": ["Available revision refused", REFUSED],
  "valid request refused": ["Valid request refused", REFUSED],
  "wrong error": ["Wrong error", REFUSED],
  "wrong error code": ["Wrong gRPC code", REFUSED],
  "missing watch event": ["Lost watch event", "a watch skipped an event"],
  "wrong watch event": ["Wrong watch event", "a watch delivered an event that the model does not have"],
  "progress ahead of events": ["Premature progress notification", "it overtook earlier events"],
  "valid watch canceled": ["Valid watch canceled", "a watch was refused or canceled without cause"],
  "invalid sort option accepted": [
    "Invalid sort option accepted",
    "a range was served instead of being rejected",
  ],
  "invalid watch accepted": ["Invalid watch accepted", "a watch was served instead of being rejected"],
  "forbidden act": ["Permission bypass", "{user}'s {request} was served without {permissions} permission"],
  "refused right": ["Permitted request denied", "{user}'s {request} was denied despite its permission"],
  "causal reverse": ["Causal reverse", "a read saw {laterElement} without the earlier {element}"],
  "unexpected account": ["Garbage read", "a read found {accounts}, which the test never created"],
  "impossible sum": ["Impossible counter value", "no choice of the adds sums to {value}"],
  "uncommitted offset": ["Uncommitted offset", "offset {offset} of {key} was returned, but never committed"],
  "no replication": ["No replication", "no write reached another node, such as {value} to key {key}"],
  "malformed message": ["Malformed message"],
  "wrong reply": ["Wrong reply"],
  "failed start": ["Failed start"],
  "node died": ["Node exit"],
  "low availability": ["Low availability", "only {succeeded} of {operations} operations succeeded"],
  "high latency": ["High latency", "the {quantile} stable latency is {elapsedNs}; the limit is {limitNs}"],
  "too many messages": ["Too many messages"],
  "wrong echo": ["Wrong echo", "{expected} came back as {value}"],
  "value below the bounds": ["Missed increment", "a read returned {value} instead of at least {least}"],
  "value above the bounds": ["Excess increment", "a read returned {value}, but at most {most} was added"],
  "counter went back": ["Non-monotonic read", "{value} was read after {earlierValue}"],
  "duplicated id": ["Duplicate id", "two requests received {value}"],
  "element out of order": ["FIFO violation", "{laterElement} overtook {element}"],
  "false empty dequeue": [
    "False empty dequeue",
    "a dequeue returned nothing while {element} was in the queue",
  ],
  "element left behind": ["FIFO violation", "{laterElement} left the queue; the earlier {element} never did"],
  "dequeued before it was enqueued": ["Future read", "{element} was dequeued before its enqueue was invoked"],
  "duplicated message": ["Duplicate write", "{element} is at offsets {offsets} of {key}"],
  "inconsistent offsets": ["Inconsistent offsets", "offset {offset} of {key} holds {value} and {otherValue}"],
  "message out of order": ["Non-monotonic send", "{key} assigned offset {offset} after {earlierOffset}"],
  "skipped message": ["Skipped message", "a consumer of {key} skipped offset {offset}"],
  "poll went back": ["Non-monotonic poll", "a consumer of {key} got offset {offset} after {earlierOffset}"],
  "precommitted read": ["Precommitted read", "{value} was polled in the transaction that sent it"],
  "unexpected message": ["Garbage read", NEVER_WRITTEN],
  "hash changed": ["Hash changed", "{nodes} returned two hashes for revision {revision}"],
  "key lost in restore": ["Incomplete restore", "{key} of the backup at revision {revision} is missing"],
  "key added in restore": ["Wrong restore", "{key} was not in the backup at revision {revision}"],
  "value changed in restore": ["Wrong restore", "{key} differs from the backup at revision {revision}"],
  "restored in pieces": ["Non-atomic restore", "{key} has another revision than the restore"],
  "mixed configuration": ["Fractured read", "a client saw parts of two updates, with versions {versions}"],
  "stale configuration": ["Stale read", "version {version} was read after {earlierVersion} was known"],
  "version made twice": ["Lost update", "two updates both made version {version}"],
  "update applied twice": ["Duplicate write", "one update made versions {versions}"],
  "aborted configuration": ["Aborted read (G1a)", "version {version} comes from a failed update"],
  "configuration from nowhere": ["Garbage read", "no update accounts for version {version}"],
  "version without an update": ["Version gap", "there are more versions up to {upTo} than updates"],
  "long fork": ["Long fork", "two reads saw the writes of keys {keys} in opposite orders"],
  "write skew": [
    "Write skew",
    "two transactions both inserted key {key}",
    "each of two transactions missed the other's write to rows {rows}",
  ],
  "value went back": ["Non-monotonic value", "{value} has a later revision than {earlierValue}"],
  "writes out of order": [
    "Sequential consistency violation",
    "a read saw part {laterElement}[ of {key}] without the earlier part {element}",
  ],
  "own write not read": ["Read-your-writes violation", `a read ${BEHIND}`],
  "read went back": ["Non-monotonic read", `a read ${BEHIND}`],
  "write went back": ["Non-monotonic write", OVERTAKEN],
  "write before what was read": ["Writes-follow-reads violation", OVERTAKEN],
  "causality violation": [
    "Causality violation",
    `a read ${BEHIND}`,
    "no commit order explains the reads of {keys}",
  ],
  crash: [
    "Crash",
    "{node} got {signal}[ in {function}]",
    '{node} ended with {exit}: "{words}"[ in {function}]',
    '{node} ended with "{error}"[ in {function}]',
  ],
  "fatal log entry": ["Fatal log entry", '{node} logged "{line}"'],
  "gone late": ["Late lease expiry", "lease {lease} or its key remained {elapsedNs} longer than allowed"],
  "no recovery": [
    "Liveness violation",
    "{f} kept failing on {replica} for {limitNs} with no fault active: {error}",
    "{nodes} did not serve within {limitNs} of healing[: {lastError}]",
    "not all healed nodes served within {limitNs}",
  ],
  "unexpected result": [
    "Unexpected result",
    "the {f}[ of {key}] returned {result}, but script.{step} expects {expected}",
  ],
  "no failover": ["No failover", "{f} still failed on {replica} after {limitNs}, while {outage}: {error}"],
  "no catch-up": [
    "No catch-up",
    "{property} still did not hold[ on {replica}] after {limitNs}, while {outage}",
  ],
  "no progress": ["Liveness violation", "a {f} did not succeed within {limitNs}, with all faults healed"],
  "server error": ["Server error", "{f} failed[ on {replica}] without any fault: {error}"],
  "broken connection": ["Broken connection", "{f} failed[ on {replica}] without any fault: {error}"],
  hang: ["Hang", "{f} got no response[ from {replica}] without any fault"],
  "waiter not woken": ["Lost wake-up", "a waiter did not get lock {key} after its holder had gone"],
  "stalled watch": [
    "Stalled watch",
    "a watch lacked the {change} of {key} at revision {revision}, and made no progress for {elapsedNs}",
    "a watch did not deliver a change within {elapsedNs}, although reads of its node showed the change",
  ],
  "missing progress notification": ["Missing progress notification"],
  "lagging replica": [
    "Lagging replica",
    "{replica} stayed at revision {revision} for {elapsedNs} after revision {missedRevision} was acknowledged",
  ],
  "stream outlives leader": ["Stream outlives leader", "it stayed open for {elapsedNs} without a leader"],
  "token not expired": ["Token not expired", "one with a TTL of {limitNs} was accepted after {elapsedNs}"],
  "missing compaction": ["Missing compaction", "revision {revision} was still readable after {elapsedNs}"],
  "premature compaction": ["Premature compaction", "revision {revision} was compacted within the retention"],
  "free lock refused": ["Free lock refused", "no client had held the lock for {elapsedNs}"],
  "lock never freed": ["Lock never freed", "it was refused for {elapsedNs} with all faults healed"],
  "long outage": [
    "Outage",
    "requests went unserved for {elapsedNs}, over the limit of {limitNs}",
    "no node served for {waitedNs} after the load; the limit is {limitNs}",
  ],
  "slow recovery": [
    "Slow recovery",
    "a request failed {elapsedNs} after a fault; the limit is {limitNs}",
    "the final recovery took {waitedNs}; the limit is {limitNs}",
  ],
};

/** Adya's and Elle's anomalies that are no cycles of transactions; all are equally severe. */
const OF_TRANSACTIONS: { readonly [name: string]: Wording } = {
  G0: ["Dirty write (G0)", "two transactions overwrote each other on keys {keys}"],
  G1a: ABORTED,
  G1b: [
    "Intermediate read (G1b)",
    "a transaction saw {value} in {key}, which was not its writer's final write",
  ],
  "garbage-read": ["Garbage read", NEVER_WRITTEN],
  "duplicate-elements": ["Duplicate element", "a read of {key} has {value} more than once"],
  "dirty-update": ["Dirty update", "a committed append to {key} follows the failed append of {value}"],
  "incompatible-order": ["Incompatible order", "{key} was read as {value} and as {otherValue}"],
  "future-read": ["Future read", "a transaction read {value} in {key} before writing it"],
  internal: ["Internal inconsistency", "a transaction read {key} as {value}, against its own earlier steps"],
  "lost-update": ["Lost update (P4)", LOST_UPDATE],
  "version-conflict": ["Version conflict", "responses disagree about version {version} of {key}"],
  "cyclic-versions": ["Cyclic versions", "the versions of {key} have no consistent order"],
  "cyclic reads": ["Cyclic reads", "no commit order explains the reads of {keys}"],
  "non-monotonic read": ["Non-monotonic read", "no commit order explains the reads of {keys}"],
  "fractured read": ["Fractured read", "no commit order explains the reads of {keys}"],
};

const WORDINGS: ReadonlyMap<string, Wording> = new Map(Object.entries({ ...ANOMALIES, ...OF_TRANSACTIONS }));
const RANKS = Object.keys(ANOMALIES);

/** Undefined for a name that is not in the glossary. */
export function wordingOf(name: string): Wording | undefined {
  return WORDINGS.get(name);
}

/** Smaller is more severe. Unknown names count as safety violations, before what merely took too long. */
export function severity(name: string): number {
  return RANKS.indexOf(RANKS.includes(name) ? name : "nonlinearizable history");
}
