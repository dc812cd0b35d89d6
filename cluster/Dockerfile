# The image of a node and of the command line. Build it from the root of the repository:
#   docker build -f cluster/Dockerfile -t countersign --build-arg COUNTERSIGN_COMMIT=$(git rev-parse HEAD) .
FROM node:24-bookworm-slim AS build
# cluster/portable/assemble.sh needs these.
RUN apt-get update && apt-get install -y --no-install-recommends \
    bubblewrap busybox-static gcc iproute2 libc6-dev patchelf tini
WORKDIR /app
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts --include=dev
COPY tsconfig.json ./
COPY proto proto
COPY scripts/build scripts/build
COPY cluster cluster
COPY src src
ARG COUNTERSIGN_COMMIT
# Source maps are only for developers.
RUN node scripts/build/build.js && find dist -name '*.map' -delete
RUN sh cluster/portable/assemble.sh /countersign && cp /usr/local/LICENSE /countersign/licences/node \
    && /countersign/bin/countersign --version

FROM node:24-bookworm-slim
ENV NODE_ENV=production
# glibc would keep freed memory in an arena for each thread. The pods of the Helm chart get this from here too.
ENV MALLOC_ARENA_MAX=2
WORKDIR /app
COPY --from=build /app/package.json ./
# The program is bundled, so the image needs no node_modules.
COPY --from=build /app/dist/bundle dist/bundle
COPY --from=build /app/dist/commit dist/commit
COPY --from=build /app/dist/src dist/src
COPY --from=build /app/dist/cluster/health.js dist/cluster/health.js
# The Helm chart runs these.
COPY --from=build /app/dist/cluster/pod dist/cluster/pod
COPY --from=build /app/cluster/pod/place-node /usr/local/bin/place-node
# The gRPC reflection service reads these files.
COPY --from=build /app/proto proto
COPY LICENSE ./
# An init container copies this folder into pods whose image has no Node.js: docs/guides/kubernetes-services.md.
COPY --from=build /countersign /countersign
COPY LICENSE /countersign/
# Error messages refer to pages of the manual.
COPY docs docs
# A new volume takes the owner of the folder that it is mounted on.
RUN cd /var/lib && mkdir -p countersign/operator countersign/node-1 countersign/node-2 \
    countersign/node-3 && chown -R node:node countersign
USER node
ENTRYPOINT ["node", "dist/src/cli/main.js"]
CMD ["--help"]
