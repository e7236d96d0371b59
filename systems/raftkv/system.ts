/** The Raft key-value store of this repository, as any system is described. */
import { defineSystem } from "../define.ts";
import { connect } from "../etcd/members.ts";
import { mutants } from "./bugs/catalogue.ts";
import { RaftKvOptions } from "./options.ts";

export const raftkv = defineSystem({
  name: "raftkv",
  summary: "the Raft key-value store of this repository, with etcd's semantics",
  options: RaftKvOptions,
  bugs: mutants.map(({ name, mutation }) => ({ name, summary: mutation })),
  clients: { etcd: ({ address, timeout }) => connect(address, timeout) },
});
