/** Resets a TCP connection, in whatever state it is. */
import type { Socket } from "node:net";

/**
 * Node cannot reset a socket amid its shutdown. It would leak the handle, and its thread could never end. Such a socket is
 * closed instead, so the peer gets its reset when it next sends. A Unix socket has no reset either.
 */
export function reset(socket: Socket): void {
  const isEnding = socket.writableEnded && !socket.writableFinished;
  const isUnix = socket.localAddress === undefined;
  if (isUnix || (isEnding && (socket.connecting || socket.writableLength === 0))) socket.destroy();
  else socket.resetAndDestroy();
}
