/** Reads, writes and compare-and-sets of one key through all members, checked for linearizability. */
import { checkLinearizable } from "../../../../checkers/library.ts";
import { asCalled } from "../../../../checkers/linearizable/checker.ts";
import { type RegisterCall, register } from "../../../../checkers/models/register.ts";
import type { Json } from "../../../../core/history/op.ts";
import { BUDGET_MS, clientsOf, type Exercise, exercised } from "./exercise.ts";
import { Recorder } from "./recorder.ts";

type Registers = { [F in RegisterCall["f"]]: { in: Json; out: Json } };

const ROUNDS = 10;

export const exerciseRegister: Exercise = async (nodes, scratch) => {
  const lease = await scratch.session(nodes[0].connection);
  const key = scratch.key("register");
  const recorder = new Recorder<Registers>();
  const end = performance.now() + BUDGET_MS;
  const clients = clientsOf(nodes).map(async ({ name, connection }, process) => {
    const perform = <Out extends Json>(f: keyof Registers, value: Json, action: () => Promise<Out>) =>
      recorder.perform(process, name, { f, value }, action);
    const put = (value: string) => ({ kind: "put", key, value, lease }) as const;
    for (let round = 0; round < ROUNDS && (round === 0 || performance.now() < end); round++) {
      const [written, swapped] = [`w${process}.${round}`, `c${process}.${round}`];
      if (
        (await perform("write", written, () => connection.request(put(written)).then(() => null))) ===
        undefined
      )
        return;
      const read = async () => (await connection.request({ kind: "range", key })).kvs[0]?.value ?? null;
      const seen = await perform("read", null, read);
      if (seen === undefined) return;
      const compare = [{ key, target: "value", result: "equal", operand: seen ?? "" }] as const;
      const swap = async () =>
        (await connection.request({ kind: "txn", compare, success: [put(swapped)], failure: [] })).succeeded;
      if ((await perform("cas", [seen ?? "", swapped], swap)) === undefined) return;
    }
  });
  await Promise.all(clients);
  const history = recorder.history();
  const verdict = checkLinearizable(history, register(), asCalled<RegisterCall>);
  return exercised(
    verdict,
    `${history.client.length} reads, writes and swaps are linearizable`,
    recorder.errors,
  );
};
