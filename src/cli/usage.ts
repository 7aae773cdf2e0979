/** Help text for the program and for `serve`. The other commands define their own. */
export const SERVE_USAGE = `mcp-proxmox - read-only MCP server for Proxmox VE

Usage: mcp-proxmox [serve] [flags]     serve one MCP client over stdin and stdout
       mcp-proxmox serve --http ...    serve a team over HTTP
       mcp-proxmox <command> --help    demo, setup, view, report, check, client-config, call, tools,
                                       completion, http-token

Flags:
  --settings FILE     read the settings from this file (also: --env-file); without it, no settings file is read
  --config FILE       JSON file with one or more clusters
  --toolsets LIST     toolsets to enable: default, all, or names separated by commas
  --output FORMAT     text (default) or structured; --structured is short for the latter
  --audit-log FILE    write one JSON line per call; "-" means stderr, the default with --http
  --demo              use the demo cluster; needs no settings
  --fault NAME        with --demo: simulate an outage; --fault list shows the choices
  --version, --help

--http [HOST:PORT] (default 127.0.0.1:8765) serves at /mcp. Choose who can connect with one of these:
  --auth-file FILE            callers and the hashes of their tokens (see mcp-proxmox http-token)
  --trust-proxy-header NAME   take the caller's name from this header, set by a proxy at --trusted-proxy ADDRESS
  --no-auth                   no authentication; loopback addresses only
and, if needed:
  --allowed-host NAME, --allowed-origin ORIGIN, --tls-cert FILE --tls-key FILE
  --caller-proxmox-token      callers can send their own Proxmox token (X-Proxmox-Token)
  --rate-limit N              requests per minute per caller (default 600)
  --max-concurrent N          concurrent requests per caller (default 32)
  --metrics [HOST:PORT]       Prometheus metrics at /metrics, on a loopback address (default 127.0.0.1:9765)

Settings (environment): PROXMOX_URL, PROXMOX_TOKEN_ID, PROXMOX_TOKEN_SECRET or PROXMOX_TOKEN_SECRET_FILE,
  PROXMOX_CA_FILE, PROXMOX_TLS_FINGERPRINT, PROXMOX_TLS_SERVERNAME, PROXMOX_VERIFY_TLS, PROXMOX_TIMEOUT,
  PROXMOX_TOOLSETS, PROXMOX_OUTPUT, PROXMOX_MAX_ANSWER_CHARS, PROXMOX_CONFIG
`;
