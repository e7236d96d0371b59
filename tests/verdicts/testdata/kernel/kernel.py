# A small service whose routes each depend on one rule of Linux.
import json, os, socket, time
from http.server import BaseHTTPRequestHandler, HTTPServer

def synced(fd):
    try:
        os.fsync(fd)
        return True
    except OSError:
        return False

def two_writers():
    fds = [os.open("log", os.O_CREAT | os.O_WRONLY | os.O_APPEND) for _ in range(2)]
    for fd in fds:
        os.write(fd, b"record\n")
    results = [synced(fd) for fd in fds]
    for fd in fds:
        os.close(fd)
    return results

def number(name):
    return int(open(name).read()) if os.path.exists(name) else 0

def save():
    n = b"%08d" % (number("marker") + 1)
    with open("next", "wb", 0) as file:
        file.write(n)
        os.fsync(file.fileno())
    os.rename("next", "state")
    if os.environ["CASE"] == "rename-fixed":
        os.fsync(os.open(".", os.O_RDONLY))
    os.pwrite(marker, n, 0)
    os.fdatasync(marker)

def ask():
    start = time.monotonic()
    try:
        peer.send(b"?")
        peer.recv(1)
    except OSError:
        pass
    return time.monotonic() - start

if not os.path.exists("marker"):
    open("marker", "wb").write(b"0" * 8)
    os.sync()
marker = os.open("marker", os.O_RDWR)
peer = socket.create_connection((os.environ["PEER"], 7000))
if os.environ["CASE"] == "user-timeout":
    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 2000)
else:
    peer.settimeout(2)
    peer.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
ROUTES = {"/write": two_writers, "/save": save, "/ask": ask, "/state": lambda: [number("state"), number("marker")]}

class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.dumps(ROUTES[self.path]()).encode()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)

HTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
