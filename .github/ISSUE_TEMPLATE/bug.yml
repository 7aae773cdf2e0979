name: Bug or wrong answer
description: Something failed, or an answer doesn't match your cluster.
body:
  - type: markdown
    attributes:
      value: |
        Issues are public, so never paste a token's secret. If an answer showed a secret, report it privately, as SECURITY.md describes.

        In a clone, type `node dist/mcp-proxmox.mjs` instead of `mcp-proxmox`.
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: Run `mcp-proxmox --version` and `node --version`, and `pveversion` on a node.
      value: |
        mcp-proxmox:
        Node.js and operating system:
        Proxmox VE or Backup Server:
        AI client:
    validations:
      required: true
  - type: textarea
    id: call
    attributes:
      label: The call and its answer
      description: Paste the command, or the tool call from your client, with its output. Replace any private names and addresses.
      placeholder: mcp-proxmox call check_backup_coverage vmid=101
      render: text
    validations:
      required: true
  - type: textarea
    id: expected
    attributes:
      label: What did you expect?
      description: For a wrong answer, say what Proxmox itself shows.
    validations:
      required: true
  - type: textarea
    id: check
    attributes:
      label: Output of mcp-proxmox check
      description: >-
        **This output names your hosts**, their addresses and certificates, your storages and the token's ID.
        Replace anything that you don't want to publish. If the command fails, paste its error.
      render: text
    validations:
      required: true
