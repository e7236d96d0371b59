"""Each request reports all kinds of state that Linux keeps for a process, and then changes them."""
import fcntl, mmap, os, resource, signal, socket, sys, tempfile, threading, time

os.chdir(os.environ["HOME"])
os.makedirs("files", exist_ok=True)
for name in "abc":
    if not os.path.exists(f"files/{name}"):
        open(f"files/{name}", "w").write(name)
log = open("log", "a+b", buffering=0)
fcntl.flock(log, fcntl.LOCK_EX)
nameless = tempfile.TemporaryFile(buffering=0)
shared = mmap.mmap(-1, 8192)
with open("/tmp/mapped", "w+b") as file:
    file.truncate(4096)
    mapped = mmap.mmap(file.fileno(), 4096)
signals = []
signal.signal(signal.SIGUSR1, lambda *_: signals.append(1))
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR2])
os.kill(os.getpid(), signal.SIGUSR2)


def fork(work):
    if (pid := os.fork()) == 0:
        work()
        os._exit(7)
    return pid


def count():
    while True:
        time.sleep(0.1)
        shared[0] = (shared[0] + 1) % 256


fork(count)
zombie = fork(lambda: None)
done = threading.Event()
threading.Thread(target=done.wait, daemon=True).start()
time.sleep(0.05)


def is_locked():
    with open("log") as other:
        try:
            return fcntl.flock(other, fcntl.LOCK_EX | fcntl.LOCK_NB) or False
        except BlockingIOError:
            return True


def step():
    global zombie
    os.kill(os.getpid(), signal.SIGUSR1)
    files = [(name, os.stat(f"files/{name}").st_ino, open(f"files/{name}").read()) for name in os.listdir("files")]
    seen = [
        files, log.tell(), is_locked(), os.pread(nameless.fileno(), 99, 0), shared[0], shared[4096], mapped[0],
        len(signals), signal.sigpending(), os.waitpid(zombie, 0), threading.active_count(), os.umask(0o77),
        resource.getrlimit(resource.RLIMIT_NOFILE)[0], os.path.exists("/tmp/new"), os.dup(0), open("/proc/self/cmdline").read(),
        open("/proc/self/maps").read(),
    ]
    os.remove(f"files/{files[-1][0]}")
    open(f"files/{files[0][0]}", "a").write("+")
    open(f"files/new{log.tell()}", "w").write("new")
    open("/tmp/new", "w").close()
    log.write(b"step\n")
    fcntl.flock(log, fcntl.LOCK_UN)
    nameless.write(b"x")
    shared[4096] += 1
    mapped[0] += 1
    signal.signal(signal.SIGUSR1, signal.SIG_IGN)
    signal.signal(signal.SIGUSR2, signal.SIG_IGN)
    resource.setrlimit(resource.RLIMIT_NOFILE, (500, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    zombie = fork(lambda: None)
    done.set()
    threading.Thread(target=time.sleep, args=[99], daemon=True).start()
    return seen


server = socket.create_server(("0.0.0.0", 8080))
while True:
    with server.accept()[0] as client:
        request = client.recv(4096)
        if b"/edit" in request:
            open(sys.argv[0], "a").write("#")
        body = str(step() if b"/step" in request else "").encode()
        if request:
            client.sendall(b"HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))
