# Build from the root of the project: docker build -f docker/Dockerfile -t moldau .
FROM node:26-bookworm-slim AS build
WORKDIR /build
COPY package.json package-lock.json ./
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json tsconfig.build.json ./
COPY scripts scripts
COPY src src
RUN node scripts/build/build.ts && npm prune --omit=dev --ignore-scripts --no-audit --no-fund
COPY docker docker
RUN mkdir -p /image && bash docker/install.sh /image

# Debian's slim image has bash, which the entry scripts and those of Testcontainers need. Compose files check with nc,
# and Node needs libatomic.
FROM debian:bookworm-slim
RUN apt-get update && apt-get install --yes --no-install-recommends libatomic1 netcat-openbsd \
    && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/node /usr/local/bin/node
COPY --from=build /build/package.json /opt/moldau/package.json
COPY --from=build /build/node_modules /opt/moldau/node_modules
COPY --from=build /build/dist /opt/moldau/dist
RUN groupadd --gid 1000 appuser && useradd --uid 1000 --gid 1000 --create-home appuser \
    && printf '#!/bin/sh\nexec node /opt/moldau/dist/cli/bin.js "$@"\n' > /usr/local/bin/moldau \
    && chmod 755 /usr/local/bin/moldau
COPY --from=build /image/usr/lib/moldau /usr/lib/moldau
COPY --from=build /image/usr/bin/ /usr/bin/
COPY --from=build /image/usr/local/bin/cub /usr/local/bin/cub
# Testcontainers edits the scripts in /etc/confluent/docker, and the configuration is written at start.
COPY --from=build --chown=appuser:root /image/etc/kafka /etc/kafka
COPY --from=build --chown=appuser:root /image/etc/confluent /etc/confluent
COPY --from=build --chown=appuser:root /image/opt/kafka /opt/kafka
COPY --from=build --chown=appuser:root /image/mnt/shared /mnt/shared
COPY --from=build --chown=appuser:root /image/var/lib/kafka /var/lib/kafka
# OpenShift runs a container as any user of the group root. A new volume takes the mode of its folder in the image.
RUN chmod -R g+w /etc/kafka /etc/confluent /opt/kafka/config /mnt/shared /var/lib/kafka \
    && chmod 1777 /var/lib/kafka/data && chmod 755 /home/appuser
ENV PATH=/opt/kafka/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
# Kubernetes checks runAsNonRoot only for a number.
USER 1000
WORKDIR /home/appuser
EXPOSE 9092
VOLUME ["/etc/kafka/secrets", "/var/lib/kafka/data", "/mnt/shared/config"]
CMD ["/etc/kafka/docker/run"]
