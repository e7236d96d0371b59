"""The system under test: the primary keeps the values and logs every write; the other nodes forward to it."""
import argparse
import json
import os
import socket
import socketserver
import threading

PORT = 7000
parser = argparse.ArgumentParser()
parser.add_argument("--listen", required=True)
parser.add_argument("--primary", help="its address, unless this node is the primary")
parser.add_argument("--cache", action="store_true")
flags = parser.parse_args()

lock = threading.Lock()
log = open("writes.log", "a+")
log.seek(0)
values = dict(json.loads(line) for line in log if line.endswith("\n"))
cache = {}


def apply(name, key, *arguments):
    with lock:
        if name == "get":
            return values.get(key)
        if name == "cas" and values.get(key) != arguments[0]:
            return False
        print(json.dumps([key, arguments[-1]]), file=log, flush=True)
        os.fsync(log.fileno())
        values[key] = arguments[-1]
        return True


def forward(name, key, *arguments):
    if flags.cache and name == "get" and key in cache:
        return cache[key]
    with socket.create_connection((flags.primary, PORT), timeout=5) as primary, primary.makefile("rw") as stream:
        print(json.dumps([name, key, *arguments]), file=stream, flush=True)
        result = json.loads(stream.readline())
    if name == "get":
        cache[key] = result
    else:
        cache.pop(key, None)  # Not enough: other nodes write too.
    return result


class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        serve = forward if flags.primary else apply
        try:
            for line in self.rfile:
                self.wfile.write(json.dumps(serve(*json.loads(line))).encode() + b"\n")
        except (OSError, ValueError):
            pass  # The client or the primary is gone; closing the connection says so.


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True
    request_queue_size = 128


print("listening", flush=True)
Server((flags.listen, PORT), Handler).serve_forever()
