# One image for workers and coordinator, so that both have the same build and the same project.
# Build it in your project, or in a clone of Faultline:  docker build -f examples/queue/Dockerfile -t faultline .
FROM node:26-slim
WORKDIR /project
COPY . .
# Not through npx: the worker has to get SIGTERM itself.
RUN npm ci && ln -s "$(dirname "$(node -p 'require.resolve("faultline")')")/cli/main.js" /usr/local/bin/faultline
ENTRYPOINT ["faultline"]
