# Redis, workers and a hunt on one machine. The project is two folders up; findings end up in its store/.
#
#   export FAULTLINE_QUEUE_PASSWORD=$(openssl rand -hex 16)
#   docker compose -f examples/queue/compose.yaml up --build --detach --scale worker=4
#   docker compose -f examples/queue/compose.yaml run --rm coordinator
name: faultline

x-faultline: &faultline
  image: faultline
  pull_policy: never
  init: true
  environment:
    FAULTLINE_QUEUE_PASSWORD: ${FAULTLINE_QUEUE_PASSWORD:?choose a password for the queue}
  depends_on:
    redis: { condition: service_healthy }

services:
  redis:
    image: redis:7
    command:
      [
        redis-server,
        --appendonly,
        "yes",
        --maxmemory-policy,
        noeviction,
        --requirepass,
        "${FAULTLINE_QUEUE_PASSWORD}",
      ]
    environment:
      REDISCLI_AUTH: ${FAULTLINE_QUEUE_PASSWORD}
    healthcheck:
      test: redis-cli ping | grep -q PONG
      interval: 2s
    restart: unless-stopped
    volumes: [queue:/data]

  worker:
    <<: *faultline
    build: { context: ../.., dockerfile: examples/queue/Dockerfile }
    command: [worker, --queue, "redis://redis:6379", --jobs, "1"]
    restart: unless-stopped
    stop_grace_period: 30s

  coordinator:
    <<: *faultline
    profiles: [coordinator]
    command: [hunt, --queue, "redis://redis:6379", --budget, 10m, --keep-going]
    volumes: [../../store:/project/store]

volumes:
  queue:
