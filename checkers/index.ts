/**
 * The checkers as a library, `faultline/checkers`: histories in, verdicts out. Pure: it runs wherever JavaScript does,
 * and nothing of Node's is imported.
 */

export {
  type Anomaly,
  Budget,
  type Checker,
  type Excused,
  type Validity,
  type Verdict,
} from "../core/checker.ts";
export type { FaultEffect } from "../core/history/declared.ts";
export { FormatError } from "../core/history/formats/text-source.ts";
export { History, MalformedHistory, type Operation } from "../core/history/history.ts";
export { parseHistory, printHistory } from "../core/history/notation.ts";
export type {
  Call,
  Completion,
  FunctionName,
  Invocation,
  Json,
  Nanos,
  NodeId,
  Op,
  Outcome,
  Process,
  Signature,
  Thread,
} from "../core/history/op.ts";
export { checkAll, compose, worst } from "../core/result/compose.ts";
export { type Conventions, type Specification, specifications } from "./catalogue/catalogue.ts";
export { guess, mismatch } from "./catalogue/recognition.ts";
export { Expiry, withExpirySeen } from "./coordination/expiry.ts";
export { Findings, who } from "./findings.ts";
export { independent } from "./independent.ts";
export { checkLinearizable, checkTransactions, checkWatch, readHistory } from "./library.ts";
export {
  asCalled,
  type Called,
  linearizable,
  type ObjectCall,
  type Translation,
} from "./linearizable/checker.ts";
export type { Access, Model } from "./linearizable/model.ts";
export { type NondeterministicModel, powerSet } from "./linearizable/power-set.ts";
export { counter as linearizableCounter } from "./models/counter.ts";
export { etcd } from "./models/etcd.ts";
export { kv } from "./models/kv.ts";
export { multiRegister } from "./models/multi-register.ts";
export { fencedMutex, mutex, ownedMutex, reentrantMutex } from "./models/mutex.ts";
export { fifoQueue, stack, unorderedQueue } from "./models/queue.ts";
export { type RegisterCall, register } from "./models/register.ts";
export { set as linearizableSet } from "./models/set.ts";
export { versionedRegister } from "./models/versioned-register.ts";
export { type Analysis, analyseLists, analyseRegisters } from "./transactions/analysis.ts";
export {
  listAppendChecker,
  rwRegisterChecker,
  type TransactionCheckerOptions,
} from "./transactions/checker.ts";
export type { MicroOp, TransactionSignature } from "./transactions/transaction.ts";
export { weakIsolationChecker } from "./transactions/weak-isolation.ts";
