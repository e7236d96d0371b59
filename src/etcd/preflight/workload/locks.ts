/** Clients on all members contend for one lock of etcd's Lock service; checked for mutual exclusion. */
import { setTimeout } from "node:timers/promises";
import { checkLinearizable } from "../../../../checkers/library.ts";
import { asCalled } from "../../../../checkers/linearizable/checker.ts";
import { type MutexCall, mutex } from "../../../../checkers/models/mutex.ts";
import { BUDGET_MS, clientsOf, type Exercise, exercised } from "./exercise.ts";
import { Recorder } from "./recorder.ts";

type Locks = { [F in MutexCall["f"]]: { in: null; out: null } };

const ROUNDS = 5;
/** Long enough for a second holder to be seen beside the first. */
const HOLD_MS = 20;

export const exerciseLocks: Exercise = async (nodes, scratch) => {
  const recorder = new Recorder<Locks>();
  const end = performance.now() + BUDGET_MS;
  const clients = clientsOf(nodes).map(async ({ name, connection }, process) => {
    const lease = await scratch.session(connection);
    let key = "";
    const acquire = async () => {
      key = await connection.lock(scratch.key("lock"), lease);
      return null;
    };
    const release = () => connection.request({ kind: "unlock", key }).then(() => null);
    for (let round = 0; round < ROUNDS && (round === 0 || performance.now() < end); round++) {
      if ((await recorder.perform(process, name, { f: "acquire", value: null }, acquire)) === undefined)
        return;
      await setTimeout(HOLD_MS);
      if ((await recorder.perform(process, name, { f: "release", value: null }, release)) === undefined)
        return;
    }
  });
  await Promise.all(clients);
  const history = recorder.history();
  const held = history.byFunction("acquire").filter(({ type }) => type === "ok").length;
  const done = `${clients.length} clients held a lock ${held} times, never together`;
  return exercised(checkLinearizable(history, mutex, asCalled<MutexCall>), done, recorder.errors);
};
