/**
 * The commands that change nothing, and that a default installation has. A finding's `command` can use no others.
 * `*` stands for a value, and `...` for any further values. Neither stands for an option, because most of these programs have one
 * that writes. The same goes for the paths of `pvesh get`: some scan the network or act on a guest.
 */
const LOOKING = `
apt list --upgradable
apt-cache policy
btrfs filesystem show
cat *
ceph crash ls-new
ceph df
ceph df detail
ceph health detail
ceph mon stat
ceph osd df
ceph osd df tree
ceph osd perf
ceph osd pool autoscale-status
ceph osd pool ls detail
ceph osd tree
ceph osd tree *
ceph pg dump_stuck inactive stale
ceph status
ceph time-sync-status
ceph versions
corosync-cfgtool -n
df -h
diff * *
dpkg --audit
du -xh --max-depth=2 *
du -xsh ...
findmnt --real
free -h
ha-manager groupconfig
ha-manager status
ip address show
ip link show ...
ip route show
journalctl -b -1 -n *
journalctl --since yesterday --no-pager
journalctl -t kernel --since yesterday --no-pager
journalctl -t * -t * --since yesterday --no-pager
journalctl -u * -n * --no-pager
ls *
ls -l *
lvs -a
lvs -a -o * *
lvs -o * *
openssl x509 -in * -noout -enddate
pct config *
pct listsnapshot *
pct pending *
pct status * --verbose
proxmox-boot-tool kernel list
ps -eo * --forest
pve-firewall compile
pve-firewall status
pve*to* --full
pvecm nodes
pvecm status
pvenode cert info
pvenode task list --typefilter * --errors 1
pvenode task list --typefilter * --source all
pvenode task list --vmid * --source all
pvenode task log *
pvesh get /cluster/backup
pvesh get /cluster/backup/*
pvesh get /cluster/firewall/*
pvesh get /cluster/firewall/*/*
pvesh get /cluster/ha/rules
pvesh get /cluster/metrics/server
pvesh get /cluster/notifications/*
pvesh get /cluster/notifications/matchers/*
pvesh get /cluster/sdn/* --pending 1
pvesh get /nodes/*/*/*/firewall/rules
pvesh get /nodes/*/firewall/rules
pvesh get /nodes/*/sdn/zones
pvesh get /storage/*
pvesm list *
pvesr status
pvesubscription get
pveum acl list
pveum user token list *
pveum user token permissions ...
pveversion
pveversion -v
qm config *
qm guest cmd * ping
qm listsnapshot *
qm pending *
qm status * --verbose
rados list-inconsistent-obj *
smartctl -a *
systemctl list-jobs
systemctl status ...
timedatectl
vmstat -d
vmstat 1 5
zfs list -o name,written
zfs list -o space
zfs list -o space -r *
zfs list -t snapshot -o name,creation
zpool list *
zpool status *
zpool status -v ...
`
  .trim()
  .split('\n')
  .map((line) => line.split(' '));

/** Upper-case words that a reader would have to replace. */
const PLACEHOLDER = /^(?:--)?[A-Z]{3,}(?:,[A-Z]+)*$/;

/** A word that means nothing but itself to a shell. */
const WORD = /(?:[\w@%+=:,./-]|'[^']*'|\\')+/g;
const WORD_OR_SEPARATOR = new RegExp(`${WORD.source}|;`, 'g');

/** Returns a line for each part of a command that may change something, or that doesn't run as printed. */
export function changesIn(command: string): readonly string[] {
  if (/[^ ;]/.test(command.replace(WORD, ''))) return [`${command}: is more than plain commands`];
  const parts: string[][] = [[]];
  for (const [word] of command.matchAll(WORD_OR_SEPARATOR)) {
    if (word === ';') parts.push([]);
    else parts.at(-1)?.push(word.replace(/'([^']*)'|\\(')/g, '$1$2'));
  }
  return parts.filter((words) => words.length > 0).flatMap(changesOf);
}

function changesOf(words: readonly string[]): readonly string[] {
  const [program, host = '', ...remote] = words;
  // ssh joins its words and hands them to a second shell.
  if (program === 'ssh' && isValue(host) && remote.length > 0) return changesIn(remote.join(' '));
  if (words.some((word) => PLACEHOLDER.test(word))) return [`${words.join(' ')}: has a placeholder`];
  const look = program === 'pvesh' && words.slice(-2).join(' ') === '--output-format yaml' ? words.slice(0, -2) : words;
  return LOOKING.some((pattern) => fits(pattern, look)) ? [] : [`${words.join(' ')}: is not known to only look`];
}

function fits(pattern: readonly string[], words: readonly string[]): boolean {
  const isOpen = pattern.at(-1) === '...';
  const fixed = isOpen ? pattern.slice(0, -1) : pattern;
  const further = words.slice(fixed.length);
  if (words.length < fixed.length || !further.every((word) => isOpen && isValue(word))) return false;
  return fixed.every((wanted, index) => fitsWord(wanted, words[index] ?? ''));
}

function fitsWord(wanted: string, word: string): boolean {
  if (wanted === '*') return isValue(word);
  return new RegExp(`^${wanted.replaceAll('*', '[^/]+')}$`).test(word);
}

function isValue(word: string): boolean {
  return !word.startsWith('-');
}
