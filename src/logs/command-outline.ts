/** Says which command a line is about, without its arguments. */

/** Their first arguments are fixed words, and so many of them say what is done. */
const SUBCOMMANDS: readonly (readonly [programs: RegExp, words: number])[] = [
  [/^(?:ip|bridge|ceph)$/, 2],
  [/^(?:zfs|zpool|rbd|btrfs|qemu-img|vma|pvesm|pvesr|pvecm|qm|pct|proxmox-backup-client|systemctl|udevadm|apt-get)$/, 1],
];

/** A `|` can stand in a password too, so a later part of a pipe is named only if it is one of these. */
const IN_PIPE = /(?<= \| (?:\S*\/)?)(?:ssh|cstream|zstd|gzip|lzop|tar|dd|vma|zfs|pvesm)(?= )/g;

/** `set -o pipefail && pvesm export a | ssh b` becomes `pvesm export … | ssh …`. */
export function outlineOf(command: string): string {
  const [program = '', ...args] = command.replace(/^set -o pipefail && /, '').split(/\s/);
  // A variable's name stands where the program would.
  const name = program.replace(/[='"`].*/, '');
  const most = SUBCOMMANDS.find(([programs]) => programs.test(name.replace(/.*\//, '')))?.[1] ?? 0;
  const firstOther = args.findIndex((word) => !/^[a-z][a-z-]*$/.test(word));
  const subcommand = args.slice(0, firstOther < 0 ? most : Math.min(most, firstOther));
  const start = [name, ...subcommand].join(' ');
  if (start === command) return command;
  return [start, ...(command.match(IN_PIPE) ?? [])].map((part) => `${part} …`).join(' | ');
}
