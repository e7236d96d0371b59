ARG NODE_IMAGE=node:26-slim
FROM $NODE_IMAGE
WORKDIR /app
COPY package.json ./
COPY dist dist
ENV DATA_DIR=/data
EXPOSE 8080
CMD ["node", "dist/server.js"]
