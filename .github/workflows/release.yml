name: Release

# A tag such as v0.2.0, equal to the version in package.json, publishes to npm (with provenance), ghcr.io, the releases page
# (with the MCPB bundle) and the MCP registry.
on:
  push:
    tags: ['v*']

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    # As long as CI allows its tests, and an hour for the whole sweeps.
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          package-manager-cache: false
      - name: The tag is the version, and the names are ours
        run: |
          test "$GITHUB_REF_NAME" = "v$(node -p "require('./package.json').version")"
          test "$GITHUB_REPOSITORY" = "$(node -p "require('./package.json').repository")"
      - run: bash .ci/run
      - run: npm run test:illnesses
      - run: npm run mcpb
      # The MCP registry accepts only packages whose package.json names their registry entry.
      - run: npm pkg set "mcpName=io.github.$GITHUB_REPOSITORY"
      - run: npm pack
      - uses: actions/upload-artifact@v6
        with:
          name: release
          path: |
            *.tgz
            *.mcpb
            dist/sbom.cdx.json
          if-no-files-found: error

  npm:
    needs: build
    runs-on: ubuntu-latest
    environment: npm
    permissions:
      # npm trusts this workflow (trusted publishing): there is no token that could be stolen.
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: release
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          package-manager-cache: false
      # The attestations come first, because they can fail and npm never accepts a version twice.
      - uses: actions/attest-build-provenance@v4
        with:
          subject-path: |
            *.tgz
            *.mcpb
      - uses: actions/attest@v4
        with:
          subject-path: |
            *.tgz
            *.mcpb
          sbom-path: dist/sbom.cdx.json
      - run: npm publish ./*.tgz --provenance --access public --ignore-scripts

  image:
    # The npm job waits for the owner's approval, and nothing may be published before that.
    needs: npm
    runs-on: ubuntu-latest
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ secrets.GITHUB_TOKEN }}
      - name: Names of the image
        id: names
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}"
          echo "image=$image" >> "$GITHUB_OUTPUT"
          echo "tags=$image:${GITHUB_REF_NAME#v},$image:latest" >> "$GITHUB_OUTPUT"
      - uses: docker/build-push-action@v7
        id: push
        with:
          context: .
          platforms: linux/amd64,linux/arm64
          push: true
          tags: ${{ steps.names.outputs.tags }}
          labels: |
            io.modelcontextprotocol.server.name=io.github.${{ github.repository }}
            org.opencontainers.image.source=https://github.com/${{ github.repository }}
          provenance: mode=max
          sbom: true
      - uses: actions/attest-build-provenance@v4
        with:
          subject-name: ${{ steps.names.outputs.image }}
          subject-digest: ${{ steps.push.outputs.digest }}
          push-to-registry: true

  release:
    needs: [npm, image]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
      - name: Release page
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" ./*.tgz ./*.mcpb dist/sbom.cdx.json --verify-tag --generate-notes

  registry:
    # The entry points to the release page. This job runs a downloaded program, so it can't write to the repository.
    needs: release
    runs-on: ubuntu-latest
    permissions:
      contents: read
      id-token: write
    env:
      PUBLISHER_VERSION: v1.8.1
      PUBLISHER_SHA256: a06c9096dcb9727c13555b6be26c7effa707b01f06a4c561ba7a3635443cf2cc
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: release
      - name: Download mcp-publisher
        run: |
          curl --fail --silent --show-error --location --output publisher.tar.gz \
            "https://github.com/modelcontextprotocol/registry/releases/download/$PUBLISHER_VERSION/mcp-publisher_linux_amd64.tar.gz"
          echo "$PUBLISHER_SHA256  publisher.tar.gz" | sha256sum --check
          tar -xzf publisher.tar.gz mcp-publisher
      - name: MCP registry
        run: |
          node dev/build/server-json.mjs "$GITHUB_REPOSITORY" ./*.mcpb > server.json
          ./mcp-publisher validate
          ./mcp-publisher login github-oidc
          ./mcp-publisher publish
