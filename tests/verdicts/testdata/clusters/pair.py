"""A set on port 7000 of a primary and its replicas: pair.py OWN_ADDRESS SECONDS MISTAKE ADDRESS...

The first node leads. The second polls it for its elements, and promotes itself after SECONDS without a reply. The newer
primary's elements replace the older one's. With the mistake "unchecked", a node starts on a file without its checksum.
"""
import json, os, socket, sys, threading, time, zlib

own, patience, mistake, *nodes = sys.argv[1:]
state = {"primary": nodes[0], "epoch": 0, "elements": []}
if os.path.exists("data"):
    data = open("data", "rb").read()
    if mistake != "unchecked" and zlib.crc32(data[4:]).to_bytes(4, "big") != data[:4]:
        sys.exit("data is corrupt")
    state["elements"] = [int.from_bytes(data[at : at + 4], "big") for at in range(4, len(data), 4)]


def save():
    data = b"".join(element.to_bytes(4, "big") for element in state["elements"])
    with open("data", "wb") as file:
        file.write(zlib.crc32(data).to_bytes(4, "big") + data)


def poll():
    heard = time.monotonic()
    while True:
        time.sleep(0.25)
        for node in (node for node in nodes if node != own):
            try:
                with socket.create_connection((node, 7000), 0.25) as peer:
                    peer.sendall(b"state\n")
                    other = json.loads(peer.makefile().readline())
            except (OSError, ValueError):
                continue
            if other["primary"] == node and other["epoch"] >= state["epoch"]:
                state.update(other)
                heard = time.monotonic()
        if own == nodes[1] != state["primary"] and time.monotonic() - heard > float(patience):
            state.update(primary=own, epoch=state["epoch"] + 1)
            print("promoted", flush=True)


server = socket.create_server(("", 7000))
if nodes[1:]:
    threading.Thread(target=poll).start()
while True:
    try:
        with server.accept()[0] as peer:
            peer.settimeout(0.1)
            words = peer.makefile().readline().split()
            if words[:1] == ["add"] and state["primary"] == own:
                state["elements"].append(int(words[1]))
                save()
            peer.sendall(json.dumps(state).encode() + b"\n")
    except OSError:
        pass
