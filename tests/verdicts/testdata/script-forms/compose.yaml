services: { one: { image: node, working_dir: /app, volumes: [".:/app"], command: node server.mjs, expose: [8080] } }
