# Services whose containers are compared with their simulation. `dockerfile` follows a first stage named base.
renamed files:
  dockerfile: |
    COPY probe.cjs ./
    COPY conf/a.json settings.json
    COPY conf/b.json /etc/kv/
    COPY conf/b.json /usr/local/bin
    COPY ["conf/with space.txt", "./x y/"]
    COPY conf /app/merged
    ADD lib merged/
    CMD ["node", "probe.cjs", "./settings.json", "$HOME"]
  look: /etc/kv /usr/local/bin/b.json
an ignore file:
  dockerfile: |
    COPY . .
    CMD node probe.cjs "$HOSTNAME" 'a  b'
  ignore: |
    # Not these.
    *.dockerignore
    /store
    **/*.txt
    conf
    !conf/deep/c.json
    node_modules
patterns and modes:
  dockerfile: |
    COPY pro?e.* absent* ./
    COPY --chmod=600 conf/*.json conf/[w]* globbed/
    COPY conf/* flat/
    COPY --chmod=0750 --chown=0:0 conf /srv/conf
    COPY l*/*.mjs /opt/kv/
    CMD ["node", "/app/probe.cjs"]
  look: /srv/conf /opt/kv
stages:
  dockerfile: |
    COPY conf /build/conf
    COPY probe.cjs /build/out/main.cjs
    ENV ONLY_IN_BASE=1
    FROM $BASE AS Slim
    COPY --from=base /build/out /app/
    COPY --from=0 build/conf/*.json /app/conf/
    CMD ["unwanted"]
    FROM slim AS chosen
    WORKDIR app
    WORKDIR conf
    ENTRYPOINT ["node", "../main.cjs"]
    FROM chosen
    COPY absent .
  build: { target: chosen }
variables:
  dockerfile: |
    ARG GIVEN=no USUAL=usual
    ARG GLOBAL
    ENV A=1 B="two words" C='$A' D=$A \
        # A comment within a line.
        E=a\ b F=${UNSET:-${USUAL}} G=${GIVEN:+set}
    env OLD style  with $A
    ENV PATH=/app/bin:$PATH H=$GLOBAL$HIDDEN I=\$A J="q\"$GIVEN" K=
    ENV USUAL=env
    ARG A=arg
    ENV L=$USUAL M=$A
    COPY probe.cjs $GIVEN/
    FROM base
    ENV N=$GIVEN
    WORKDIR /app/yes
    CMD ["node", "probe.cjs"]
  build: { args: { GIVEN: "yes", UNSET: undeclared } }
  service: { environment: { B: compose }, hostname: other }
commands on files:
  dockerfile: |
    COPY probe.cjs start.sh ./
    COPY conf conf
    ENV DATA=/var/lib/kv
    RUN set -e; mkdir -p $DATA/wal logs && cd conf && cp a.json ../settings.json && mv b.json "$DATA" \
     && rm -f *.txt && ln -s /app/settings.json link && cp -r deep /app/copy && cp -r deep/. /app/logs
    RUN echo '{ "a": 1 }' > made.json && echo more >>made.json && touch empty && chmod -R go-rx copy && chmod u+x,g=w start.sh
    RUN ["rm", "-r", "conf/deep"]
    ENTRYPOINT ["./start.sh", "node"]
    CMD ["probe.cjs", "x"]
  look: /var/lib/kv
an entry point on the path:
  dockerfile: |
    COPY probe.cjs ./
    COPY --chmod=755 start.sh /usr/local/bin/docker-entrypoint.sh
    ENTRYPOINT ["docker-entrypoint.sh"]
    CMD ["unwanted"]
  service: { command: node /app/probe.cjs --id "a b" }
a script that needs a real shell:
  dockerfile: |
    ENV WHO=world
    COPY probe.cjs ./
    COPY branching.sh /start.sh
    RUN mkdir -m 700 sub && chmod +x /start.sh
    ENTRYPOINT /start.sh "$WHO"
    CMD ["ignored"]
mounts, configs and secrets:
  dockerfile: |
    COPY probe.cjs ./
    COPY conf /data
    COPY conf /scratch
    VOLUME /anonymous
    CMD ["unwanted"]
  look: /data /anonymous /scratch/a.json /etc/kv /run/secrets /inline
  service:
    entrypoint: [node, /app/probe.cjs]
    working_dir: /data/deep
    volumes: ["data:/data", "./conf/a.json:/etc/kv/settings.json:ro", "./conf:/app/conf:ro", "./lib:/app/lib"]
    tmpfs: /scratch
    configs: [inline]
    secrets: [{ source: token, mode: 0o400 }]
modules:
  dockerfile: |
    COPY probe.cjs /app/
    COPY lib /app/src
    COPY conf/b.json /app/src/settings.json
    COPY node_modules node_modules
    CMD ["node", "src/main.mjs"]
