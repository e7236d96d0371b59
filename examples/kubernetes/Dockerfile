# The image of Faultline's agent. It needs Node 26 or newer. Faultline sends the agent's code at each run.
FROM node:26-slim
RUN apt-get update \
  && apt-get install --yes --no-install-recommends nftables util-linux \
  && rm -rf /var/lib/apt/lists/*
