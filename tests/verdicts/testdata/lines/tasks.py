"""asyncio: a counter that loses updates, on a pool of one connection, beside a poll."""
import asyncio
import os

import redis.asyncio as redis


async def read(cache, key):
    return int(await cache.get(key) or 0)


async def increment(cache):
    count = await read(cache, "count")
    await asyncio.sleep(0.2)
    await cache.set("count", count + 1)


async def sweep(cache):
    for _ in range(40):
        await cache.exists("jobs")
        await asyncio.sleep(0.1)


async def main():
    cache = redis.Redis(connection_pool=redis.BlockingConnectionPool.from_url(os.environ["REDIS_URL"], max_connections=1))

    async def serve(reader, writer):
        request = await reader.read(4096)
        if request.startswith(b"POST"):
            await increment(cache)
        if request:
            body = b"%d" % await read(cache, "count")
            writer.write(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
        writer.close()

    server = await asyncio.start_server(serve, "0.0.0.0", 8080)
    await asyncio.gather(sweep(cache), server.serve_forever())


asyncio.run(main())
