name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-latest, windows-latest]
        node: [20, 22, 24, 26]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: ${{ matrix.node }}
          cache: npm
      # The slow suites run on the oldest and the newest Node.js.
      - run: bash .ci/run
        if: matrix.os == 'ubuntu-latest' && (matrix.node == 20 || matrix.node == 26)
      - run: npm test
        if: matrix.os == 'ubuntu-latest' && matrix.node != 20 && matrix.node != 26
      # More than `npm test`, because the commands and their files must work on Windows too.
      - run: npm ci --no-audit --no-fund && npm run build && npx vitest run --exclude "**/*.slow.test.ts"
        if: matrix.os != 'ubuntu-latest'

  # The README's commands, each in a checkout that has nothing installed.
  macos:
    runs-on: macos-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
          cache: npm
      - run: npm run demo
      - run: git clean -dfxq
      - run: npm test

  package:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 20
          cache: npm
      - run: npm ci --no-audit --no-fund
      - run: npm run mcpb
      - run: systemd-analyze verify packaging/systemd/*
      - run: docker build --tag mcp-proxmox .
      - name: The image answers
        run: |
          printf '%s\n' '{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-11-25","capabilities":{},"clientInfo":{"name":"ci","version":"1"}}}' \
            | docker run -i --rm --read-only --cap-drop ALL mcp-proxmox --demo | grep '"serverInfo"'
      - uses: actions/upload-artifact@v6
        with:
          name: mcpb
          path: '*.mcpb'
