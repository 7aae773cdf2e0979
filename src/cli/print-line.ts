/** Returns a function that writes a command's messages to standard error. Standard output is for its result, or for the protocol. */
export function linePrinter(command?: string): (line: string) => void {
  const name = command === undefined ? 'mcp-proxmox' : `mcp-proxmox ${command}`;
  return (line) => void process.stderr.write(`${name}: ${line}\n`);
}
