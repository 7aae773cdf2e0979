/** Says which command a line is about, without its arguments. */

/** The known programs, and how many of their first arguments are fixed words that say what is done. */
const SUBCOMMANDS: readonly (readonly [programs: RegExp, words: number])[] = [
  [/^(?:ip|bridge|ceph|ceph-volume)$/, 2],
  [/^(?:qm|pct|pve(?:sm|sr|cm|sh|am|ceph|node)|ha-manager|proxmox-(?:backup-client|file-restore|boot-tool)|vma|qemu-img)$/, 1],
  [/^(?:zfs|zpool|rbd|btrfs|systemctl|udevadm|apt-get|dkms|ipset|skopeo)$/, 1],
  [/^(?:ssh|cstream|zstd|gzip|lzop|tar|dd|rsync)$/, 0],
];

/** Ceph's own groups of commands. Those of its modules, such as the dashboard, can be followed by anything. */
const CEPH_GROUP = /^(?:osd|mon|mgr|mds|fs|pg|auth|config)$/;

/** Matches the position before `|`, `--` or `&&`. What follows is a further command, such as the one that ssh runs. */
const SEPARATOR = /(?= (?:\||--|&&) )/;

/** `set -o pipefail && pvesm export a | ssh b` becomes `pvesm export … | ssh …`. */
export function outlineCommand(command: string): string {
  const [first = '', ...later] = command.replace(/^set -o pipefail && /, '').split(SEPARATOR);
  const start = programAndSubcommand(first.split(/\s/));
  if (start === command) return command;
  const laterCommands = later.flatMap((part) => {
    const [separator, path = '', ...args] = part.trim().split(/\s/);
    // A separator can stand in a password too, so only a known program is named after it.
    return countSubcommandWords(path) === undefined ? [] : `${separator} ${programAndSubcommand([baseName(path), ...args])}`;
  });
  return [start, ...laterCommands].map((part) => `${part} …`).join(' ');
}

const SUBCOMMAND_WORD = /^[a-z][a-z-]*$/;

function programAndSubcommand([program = '', ...args]: readonly string[]): string {
  // If the command begins with `NAME=value`, keep only the name.
  const path = program.replace(/[='"`].*/, '');
  const isCephModule = baseName(path) === 'ceph' && !CEPH_GROUP.test(args[0] ?? '');
  const maxWords = isCephModule ? 1 : (countSubcommandWords(path) ?? 0);
  const firstArgument = args.findIndex((word) => !SUBCOMMAND_WORD.test(word));
  const wordCount = firstArgument < 0 ? maxWords : Math.min(maxWords, firstArgument);
  return [path, ...args.slice(0, wordCount)].join(' ');
}

/** Returns undefined for an unknown program. */
function countSubcommandWords(path: string): number | undefined {
  return SUBCOMMANDS.find(([programs]) => programs.test(baseName(path)))?.[1];
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
