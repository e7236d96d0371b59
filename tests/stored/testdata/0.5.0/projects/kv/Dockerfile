FROM node:22-slim
WORKDIR /app
COPY *.mjs ./
ENV DATA_DIR=/data
EXPOSE 8080
CMD ["node", "server.mjs"]
