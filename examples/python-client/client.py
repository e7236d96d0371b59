"""A register client: one request a line on standard input, one response a line on standard output."""
import json
import socket
import sys


class Register:
    def open(self, target):
        self.server = socket.create_connection((target["address"], 7000)).makefile("rw")

    def read(self, key):
        return self._ask("get", key)

    def write(self, key, value):
        self._ask("put", key, value)

    def cas(self, key, expected, value):
        return self._ask("cas", key, expected, value)

    def _ask(self, *command):
        print(json.dumps(command), file=self.server, flush=True)
        line = self.server.readline()
        if not line:
            raise ConnectionError("the server closed the connection")
        return json.loads(line)


client = Register()
for line in sys.stdin:
    request = json.loads(line)
    try:
        response = {"result": getattr(client, request["method"])(*request["args"])}
    except OSError as error:
        # Without "definite": true, the outcome of a write is unknown.
        response = {"error": str(error)}
    print(json.dumps({"id": request["id"], **response}), flush=True)
