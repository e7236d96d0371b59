// A primary or a backup of the controlled store. The primary runs one request at a time, and responds once every backup has
// confirmed it. To go on without a backup, or to take one in, the primary needs a new view from the controller.
//
// A replica refuses messages from an epoch before its own. Since only a backup can be promoted, a primary that has been
// replaced gets no request confirmed.
import { Journal } from "./journal.mjs";
import { call, ID, NODES, REFUSED, redirect, serve, sleep, UNKNOWN } from "./network.mjs";
import { applyChange, commands, emptyTable } from "./table.mjs";

const CONTROLLER = 1;
const PEERS = NODES.filter((node) => node !== CONTROLLER && node !== ID);
const HEARTBEAT_MS = 500;
const LONGEST_WAIT_MS = 2000;
const LEASE_MS = 5000;

/** `index` counts the changes to the table. */
const journal = new Journal({ epoch: 0, index: 0, table: emptyTable() }, (state, { change, ...rest }) => {
  Object.assign(state, rest);
  if (change) applyChange(state.table, change);
});
const { state } = journal;

let view = { epoch: 0 };
/** The epoch of the last view that this process has asked for and got. */
let confirmedEpoch;
const isServing = () => confirmedEpoch === view.epoch && confirmedEpoch === state.epoch;

let queue = Promise.resolve();
const inTurn = (task) => (queue = queue.then(task));

/** The lock's holder is replicated, but the end of its lease is not. So a new primary counts a whole lease from its start. */
let leaseEnd = 0;
function extendLease() {
  leaseEnd = performance.now() + LEASE_MS;
}

const primaryCommands = {
  ...commands,
  acquire({ values }) {
    if (values.holder && performance.now() < leaseEnd) return { value: false };
    const token = (values.lastToken ?? 0) + 1;
    extendLease();
    return { value: token, change: { writes: { holder: token, lastToken: token } } };
  },
  renew({ values }, { token }) {
    if (values.holder !== token) return { value: false };
    extendLease();
    return { value: true };
  },
  release: ({ values }, { token }) => (values.holder === token ? { change: { writes: { holder: null } } } : {}),
};

const backup = {
  confirm: ({ epoch }) => (epoch < state.epoch ? REFUSED : {}),
  append({ epoch, index, change }) {
    if (epoch < state.epoch || index !== state.index + 1) return REFUSED;
    journal.save({ epoch, index, change });
  },
  install({ epoch, index, table }) {
    if (epoch < state.epoch || (epoch === state.epoch && index < state.index)) return REFUSED;
    journal.save({ epoch, index, table });
  },
};

/** Resolves to those of the nodes that accept a message. */
async function accepting(nodes, name, body) {
  const replies = await Promise.all(nodes.map((node) => call(node, name, body)));
  return nodes.filter((_, i) => replies[i]);
}

/**
 * Sends the whole state to the candidates, and asks for a view whose backups are those that took it. If no response comes,
 * the view may have changed or not, so nothing is served until a later attempt succeeds.
 */
async function reconfigure(epoch, candidates) {
  confirmedEpoch = undefined;
  if (epoch < state.epoch) return false;
  journal.save({ epoch });
  const backups = await accepting(candidates, "install", state);
  const next = await call(CONTROLLER, "reconfigure", { epoch, backups });
  if (!next || state.epoch !== epoch) return false;
  journal.save({ epoch: next.epoch });
  if (next.epoch > view.epoch) view = next;
  confirmedEpoch = next.epoch;
  extendLease();
  return true;
}

async function execute(name, body) {
  const { epoch, backups } = view;
  const { value, change } = primaryCommands[name](state.table, body);
  if (change) journal.save({ index: state.index + 1, change });
  const confirming = await accepting(backups, change ? "append" : "confirm", { epoch, index: state.index, change });
  if (confirming.length < backups.length && !(await reconfigure(epoch, confirming))) return UNKNOWN;
  return { value };
}

/** Takes over after a promotion or a restart, and takes in the replicas that have come back. */
async function lead() {
  const absent = PEERS.filter((node) => !view.backups.includes(node));
  const returned = isServing() ? await accepting(absent, "confirm", { epoch: view.epoch }) : [];
  await inTurn(() => {
    if (view.primary !== ID || (isServing() && returned.length === 0)) return;
    return reconfigure(view.epoch, PEERS.filter((node) => view.backups.includes(node) || returned.includes(node)));
  });
}

async function sendHeartbeats() {
  let leading;
  for (;;) {
    const latest = await call(CONTROLLER, "heartbeat", { from: ID });
    if (latest?.epoch > view.epoch) view = latest;
    if (latest && view.primary === ID) leading ??= lead().then(() => (leading = undefined));
    await sleep(HEARTBEAT_MS);
  }
}

serve((name, body) => {
  if (name in backup) return backup[name](body);
  if (!(name in primaryCommands)) return { status: 404 };
  if (view.primary !== ID) return view.primary ? redirect(view.primary, name) : REFUSED;
  const deadline = performance.now() + LONGEST_WAIT_MS;
  return inTurn(() => (isServing() && performance.now() < deadline ? execute(name, body) : REFUSED));
});
sendHeartbeats();
