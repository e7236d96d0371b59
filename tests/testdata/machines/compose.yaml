services:
  one: { image: node, working_dir: /app, volumes: [".:/app", /data], command: node server.mjs, expose: [7000], environment: [DATA_DIR=/data] }
