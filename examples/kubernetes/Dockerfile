# The image of Faultline's agent. Faultline sends the agent's code at each run, so the image suits every version.
FROM node:22-slim
RUN apt-get update \
  && apt-get install --yes --no-install-recommends nftables util-linux \
  && rm -rf /var/lib/apt/lists/*
