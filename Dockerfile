# mcp-proxmox in a container:
#   docker build --tag mcp-proxmox .
#   docker run -i --rm --env-file proxmox.env mcp-proxmox
# HTTP also needs flags, a published port, and a file that lists the allowed callers (docs/http.md):
#   docker run --rm -p 127.0.0.1:8765:8765 --env-file proxmox.env -v /etc/mcp-proxmox:/etc/mcp-proxmox:ro \
#     mcp-proxmox serve --http 0.0.0.0:8765 --auth-file /etc/mcp-proxmox/callers.json \
#     --allowed-host 127.0.0.1 --allowed-host localhost
# Docker's own --env-file reads plain NAME=value lines: no quotes.

FROM node:24-alpine AS build
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
COPY packages packages
RUN npm ci --ignore-scripts --no-audit --no-fund
COPY tsconfig.json tsdown.config.ts ./
COPY dev/build dev/build
COPY src src
RUN npm run build

FROM node:24-alpine
LABEL org.opencontainers.image.title="mcp-proxmox"
LABEL org.opencontainers.image.description="Read-only MCP server for Proxmox VE"
LABEL org.opencontainers.image.licenses="MIT"
ENV NODE_ENV=production
WORKDIR /app
COPY --from=build /src/dist /app
COPY LICENSE /app/LICENSE
# The image's own unprivileged user. `--read-only` is possible, too. Give /home/node a volume, so that a new container knows
# which requests still hang (docs/hangs.md).
USER node
ENTRYPOINT ["node", "/app/mcp-proxmox.mjs"]
