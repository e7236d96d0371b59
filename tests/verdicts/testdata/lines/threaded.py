"""Flask: a counter that loses updates, on a pool of one connection, beside a poll."""
import os
import threading
import time

import redis
from flask import Flask

app = Flask(__name__)
cache = redis.Redis(connection_pool=redis.BlockingConnectionPool.from_url(os.environ["REDIS_URL"], max_connections=1))


def read(key):
    return int(cache.get(key) or 0)


@app.post("/increment")
def increment():
    count = read("count")
    time.sleep(0.2)
    cache.set("count", count + 1)
    return "null"


@app.get("/count")
def total():
    return str(read("count"))


def sweep():
    for _ in range(40):
        cache.exists("jobs")
        time.sleep(0.1)


threading.Thread(target=sweep, daemon=True).start()
app.run("0.0.0.0", 8080)
