// Node 1 of the controlled store holds no data. It keeps the view: the primary, and the backups that have every
// acknowledged write. Each change of the view raises its epoch. Without this node, the view cannot change.
import { Journal } from "./journal.mjs";
import { NODES, REFUSED, redirect, serve } from "./network.mjs";

const FAILOVER_MS = 2000;

const journal = new Journal({ epoch: 1, primary: 2, backups: NODES.slice(2) }, Object.assign);
const view = journal.state;
let primaryHeardAt = performance.now();

const peer = {
  heartbeat({ from }) {
    const isPrimarySilent = performance.now() - primaryHeardAt > FAILOVER_MS;
    if (isPrimarySilent && view.backups.includes(from))
      journal.save({ epoch: view.epoch + 1, primary: from, backups: view.backups.filter((node) => node !== from) });
    if (from === view.primary) primaryHeardAt = performance.now();
    return view;
  },
  /** Only the primary of the current epoch may change the backups. */
  reconfigure({ epoch, backups }) {
    if (epoch !== view.epoch) return REFUSED;
    journal.save({ epoch: epoch + 1, backups });
    return view;
  },
};

serve((name, body) => (name in peer ? peer[name](body) : redirect(view.primary, name)));
