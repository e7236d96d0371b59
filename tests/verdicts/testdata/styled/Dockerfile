FROM node:22-slim
COPY src /app
WORKDIR /data
EXPOSE 4100
CMD ["node", "/app/server.mjs"]
