FROM node:26-slim
COPY src /app
WORKDIR /data
EXPOSE 4100
CMD ["node", "/app/server.mjs"]
