# Its session ends after 140 s, and nothing renews it unless FIXED.
import os
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

expired = threading.Event()
threading.Timer(140, expired.clear if os.environ["FIXED"] else expired.set).start()


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"false" if expired.is_set() else b"true")


HTTPServer(("", 8080), Handler).serve_forever(poll_interval=None)
