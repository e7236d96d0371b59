// Each key belongs to a shard, and each shard has one owner and no replica. Other nodes redirect to the owner that they
// know of, who may redirect further. An operator can move a shard.
//
// The old owner gives a shard up on its disk before it sends the shard, and keeps sending until the new owner has it. Each
// move raises the shard's epoch, by which a node recognizes a message about an earlier move.
import { Journal } from "./journal.mjs";
import { call, ID, NODES, REFUSED, redirect, serve, sleep } from "./network.mjs";
import { applyChange, commands, emptyTable } from "./table.mjs";

const SHARDS = [0, 1, 2, 3];
const RESEND_MS = 1000;
const GOSSIP_MS = 2000;
/** The move has begun, and will be completed. */
const ACCEPTED = { status: 202 };

/** A node has the table of a shard while it owns the shard or is handing it over. */
function initialShard(shard) {
  const owner = NODES[shard % NODES.length];
  return { owner, epoch: 0, table: owner === ID ? emptyTable() : null };
}

const journal = new Journal(SHARDS.map(initialShard), (shards, { shard, change, ...placement }) => {
  if (change) applyChange(shards[shard].table, change);
  else Object.assign(shards[shard], placement);
});
const shards = journal.state;

const shardOf = (key) => [...key].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % SHARDS.length;
const isLeaving = (shard) => shards[shard].owner !== ID && shards[shard].table !== null;
const owned = () => SHARDS.filter((shard) => shards[shard].owner === ID);

/** Resolves to whether the first attempt succeeded. Further attempts follow in the background. */
async function handOver(shard) {
  if (!isLeaving(shard)) return true;
  const { owner, epoch, table } = shards[shard];
  if (!(await call(owner, "adopt", { shard, epoch, table }))) {
    sleep(RESEND_MS).then(() => handOver(shard));
    return false;
  }
  // The shard may have come back in the meantime.
  if (shards[shard].epoch === epoch) journal.save({ shard, table: null });
  return true;
}

const peer = {
  adopt({ shard, epoch, table }) {
    if (epoch > shards[shard].epoch) journal.save({ shard, owner: ID, epoch, table });
  },
  /** Learns which shards another node owns, which shortens the redirects. */
  gossip({ owner, claims }) {
    for (const { shard, epoch } of claims)
      if (shards[shard].table === null && epoch > shards[shard].epoch) journal.save({ shard, owner, epoch });
  },
  list({ prefix }) {
    const valuesOf = ({ values }) => Object.keys(values).flatMap((key) => (key.startsWith(prefix) ? [values[key]] : []));
    return { found: Object.fromEntries(owned().map((shard) => [shard, valuesOf(shards[shard].table)])) };
  },
};

/** Each shard is read at a moment of its own, so the result is no snapshot. */
async function scan({ prefix }) {
  const replies = await Promise.all(NODES.map((node) => call(node, "list", { prefix })));
  const found = Object.assign({}, ...replies.map((reply) => reply?.found));
  if (!SHARDS.every((shard) => shard in found)) return REFUSED;
  return { value: Object.values(found).flat() };
}

async function move(shard, to) {
  if (to === ID) return {};
  journal.save({ shard, owner: to, epoch: shards[shard].epoch + 1 });
  return (await handOver(shard)) ? {} : ACCEPTED;
}

/** The accounts of a bank are the fields of one key, so a transfer stays within a shard. */
const shardCommands = {
  ...commands,
  transfer({ values }, { key, from, to, amount }) {
    const balances = { ...values[key] };
    if (!(balances[from] >= amount)) return { value: false };
    balances[from] -= amount;
    balances[to] += amount;
    return { value: true, change: { writes: { [key]: balances } } };
  },
};

serve((name, body) => {
  if (name in peer) return peer[name](body);
  if (name === "scan") return scan(body);
  if (name !== "move" && !(name in shardCommands)) return { status: 404 };
  const shard = body.shard ?? shardOf(body.key);
  if (isLeaving(shard)) return REFUSED;
  if (shards[shard].owner !== ID) return redirect(shards[shard].owner, name);
  if (name === "move") return move(shard, body.to);
  const { value, change } = shardCommands[name](shards[shard].table, body);
  if (change) journal.save({ shard, change });
  return { value };
});
for (const shard of SHARDS) handOver(shard);
setInterval(() => {
  const claims = owned().map((shard) => ({ shard, epoch: shards[shard].epoch }));
  for (const node of NODES) call(node, "gossip", { owner: ID, claims });
}, GOSSIP_MS);
