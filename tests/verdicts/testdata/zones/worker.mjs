// A worker works while it reads its own term in a key with a lease. Unless FIXED is set, a member without a quorum
// answers that read from its old data. Worker 1 reads at member 3, so the numbers do not show which nodes belong together.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";

const { ID, ETCD, OUT, FIXED } = process.env;
const members = ETCD.split(",");
const key = btoa("holder");

const post = (url, body) =>
  fetch(url, { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(500) })
    .then((response) => (response.ok ? response.json() : undefined))
    .catch(() => undefined);
const etcd = (path, body) => post(`${members.at(-ID)}/v3/${path}`, body);

await sleep((ID - 1) * 2_000);
for (; ; await sleep(1_000)) {
  const lease = (await etcd("lease/grant", { TTL: 3 }))?.ID;
  const term = randomUUID();
  const claim = {
    compare: [{ key, target: "CREATE", create_revision: 0 }],
    success: [{ request_put: { key, value: btoa(term), lease } }],
  };
  if (!lease || !(await etcd("kv/txn", claim))?.succeeded) continue;
  // The last request of the previous holder may still be on its way.
  await sleep(1_500);
  for (let after; ; await sleep(500)) {
    await etcd("lease/keepalive", { ID: lease });
    const read = await etcd("kv/range", { key, serializable: !FIXED });
    if (read?.kvs?.[0].value !== btoa(term)) break;
    after = (await post(`${OUT}/work`, { term, after }))?.id;
  }
}
