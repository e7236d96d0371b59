import ssl, sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.request import Request, urlopen


def context(purpose):
    made = ssl.create_default_context(purpose, cafile="ca.pem")
    made.load_cert_chain("cert.pem", "key.pem")
    made.verify_mode = ssl.CERT_REQUIRED
    return made


class Relay(BaseHTTPRequestHandler):
    def do_GET(self):
        for _ in range(1 + int(sys.argv[2])):
            try:
                body = urlopen(Request(sys.argv[1] + self.path, method=self.command), context=client, timeout=0.3).read()
            except OSError:
                continue
            self.send_response(200)
            self.send_header("content-length", len(body))
            self.end_headers()
            return self.wfile.write(body)
        self.send_error(504)

    do_POST = do_GET


client = context(ssl.Purpose.SERVER_AUTH)
server = ThreadingHTTPServer(("", 8443), Relay)
server.socket = context(ssl.Purpose.CLIENT_AUTH).wrap_socket(server.socket, server_side=True)
server.serve_forever()
