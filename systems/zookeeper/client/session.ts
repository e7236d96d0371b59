/**
 * A ZooKeeper session on one server, with the calls that the workloads need. Each request is sent at most once. It is
 * not a library's, because those reconnect and queue behind the caller's back. For example, `node-zookeeper-client`
 * 1.1.3 queues requests across reconnects, and also lacks `sync`. `zookeeper` 7.3.0 needs a compiler to install.
 *
 * When the client resumes a session, it sends the last transaction id (zxid) that the session has seen. A server that
 * is behind then closes the connection, instead of calling a session expired that it has never heard of.
 */
import { KeeperError, SESSION_EXPIRED } from "./errors.ts";
import { bool, int, long, type Reader, sized, text } from "./jute.ts";
import { type Address, Wire } from "./wire.ts";

/** What resumes a session, on any server. */
export interface Credentials {
  readonly id: bigint;
  readonly password: Buffer;
  /**
   * The last change that the session has seen. A server that lacks that change closes the connection. Without it, a former
   * leader that has never heard of the session would call the session expired.
   */
  readonly lastZxid?: bigint;
}

interface Stat {
  /** The zxid of the last change of the data. */
  readonly zxid: number;
  /** How often the data has changed. */
  readonly version: number;
}

export interface Znode extends Stat {
  readonly data: string;
  /** How many notifications had arrived before this response. */
  readonly notifications: number;
}

type Mode = keyof typeof MODES;

/** Methods reject with KeeperError if the server refuses. */
export interface Session {
  readonly credentials: Credentials;
  /** The timeout that the server has granted. */
  readonly timeoutMs: number;
  readonly isOpen: boolean;
  /** Returns the path, which for a sequential znode ends in its number. */
  create(path: string, data: string, mode?: Mode): Promise<string>;
  delete(path: string): Promise<unknown>;
  /** With `watch`, the next change of the znode is notified, once. */
  get(path: string, watch?: boolean): Promise<Znode>;
  /** With `version`, only if that is the znode's. */
  set(path: string, data: string, version?: number): Promise<Stat>;
  children(path: string): Promise<string[]>;
  sync(path: string): Promise<unknown>;
  /** Resolves at the next notification for `path`, which may never come. It sets no watch. */
  notified(path: string): Promise<void>;
  /** Ends the session, and with it its ephemeral znodes. Never rejects. */
  close(): Promise<void>;
  /** Drops the connection, as a crash would. The session lives until it expires. */
  abandon(): void;
}

export interface SessionSettings extends Address {
  /** A znode that all paths are relative to. It is the path "". */
  readonly root?: string;
  /** "user:password" */
  readonly digest?: string | undefined;
  readonly requestTimeoutMs: number;
  readonly sessionTimeoutMs: number;
}

const OPCODES = { create: 1, delete: 2, getData: 4, setData: 5, getChildren: 8, sync: 9, close: -11 };
const MODES = { persistent: 0, ephemeral: 1, "ephemeral-sequential": 3 };
/** One entry: all permissions, for anyone. */
const OPEN_ACL = Buffer.concat([int(1), int(31), text("world"), text("anyone")]);
const ANY_VERSION = -1;
const NEW: Credentials = { id: 0n, password: Buffer.alloc(16) };

/** Opens a session, or resumes one. Rejects with the KeeperError SESSIONEXPIRED if that is too late. */
export async function connect(
  settings: SessionSettings,
  { id, password, lastZxid = 0n }: Credentials = NEW,
): Promise<Session> {
  const wire = new Wire(settings, settings.requestTimeoutMs);
  wire.lastZxid = lastZxid;
  // The first field is the protocol's version.
  const fields = [
    int(0),
    long(lastZxid),
    int(settings.sessionTimeoutMs),
    long(id),
    sized(password),
    bool(false),
  ];
  const { timeoutMs, credentials } = await wire.handshake(fields, (body) => {
    body.int();
    return { timeoutMs: body.int(), credentials: { id: body.long(), password: body.sized() } };
  });
  try {
    if (timeoutMs <= 0) throw new KeeperError(SESSION_EXPIRED);
    if (settings.digest !== undefined) await wire.logIn(settings.digest);
    return sessionOn(wire, credentials, timeoutMs, settings.root);
  } catch (error) {
    wire.drop();
    throw error;
  }
}

function sessionOn(wire: Wire, credentials: Credentials, timeoutMs: number, root = ""): Session {
  const at = (path: string): Buffer => text(root + path);
  const waiting = new Map<string, () => void>();
  let notifications = 0;
  wire.onNotification = (path) => {
    notifications++;
    waiting.get(path)?.();
    waiting.delete(path);
  };
  wire.keepAlive(timeoutMs / 3);
  const nothing = (): void => {};
  return {
    get credentials() {
      return { ...credentials, lastZxid: wire.lastZxid };
    },
    timeoutMs,
    get isOpen() {
      return wire.isOpen;
    },
    create: (path, data, mode = "persistent") =>
      wire.request(OPCODES.create, [at(path), text(data), OPEN_ACL, int(MODES[mode])], (body) =>
        body.text().slice(root.length),
      ),
    delete: (path) => wire.request(OPCODES.delete, [at(path), int(ANY_VERSION)], nothing),
    get: (path, watch = false) =>
      wire.request(OPCODES.getData, [at(path), bool(watch)], (body) => ({
        data: body.text(),
        ...statIn(body),
        notifications,
      })),
    set: (path, data, version = ANY_VERSION) =>
      wire.request(OPCODES.setData, [at(path), text(data), int(version)], statIn),
    children: (path) => wire.request(OPCODES.getChildren, [at(path), bool(false)], (body) => body.texts()),
    sync: (path) => wire.request(OPCODES.sync, [at(path)], nothing),
    notified: (path) => new Promise((resolve) => waiting.set(root + path, resolve)),
    async close() {
      await wire.request(OPCODES.close, [], nothing).catch(nothing);
      wire.drop();
    },
    abandon: () => wire.drop(),
  };
}

function statIn(body: Reader): Stat {
  // The zxid of the creation.
  body.long();
  // Exact for the first two million epochs.
  const zxid = Number(body.long());
  // The times of the creation and of the last change.
  body.take(16);
  return { zxid, version: body.int() };
}
