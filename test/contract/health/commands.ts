import { matchTemplate } from '../api/facts.ts';

/**
 * The Proxmox VE 9.1 commands that findings may suggest. A placeholder in braces matches an existing object of that type, and
 * `{text}` matches any text. Only the listed options are accepted; `!` marks a required option.
 */
const KNOWN = `
ha-manager crm-command arm-ha
ha-manager crm-command node-maintenance disable {node}
ha-manager groupconfig
ha-manager remove {resource}
ha-manager rules config
ha-manager set {resource} --state
ha-manager status
pct config {ct}
pct delsnapshot {ct} {text} --force
pct df {ct}
pct move-volume {ct} {text} {text}
pct listsnapshot {ct}
pct pending {ct}
pct resize {ct} {text} {text}
pct restore {text} {text} --unprivileged
pct resume {ct}
pct set {ct} --delete --net --mp --onboot --DISK
pct status {ct} --verbose
pct unlock {ct}
pct unmount {ct}
pve-firewall compile
pve-firewall status
pvecm nodes
pvecm status
pvecm updatecerts --force
pvenode acme cert renew
pvenode cert info
pvenode task list --errors --typefilter --vmid --source
pvenode task log {text}
pvesm list {storage} --vmid
pvesm set {storage} --shared --nodes --prune-backups
pvesm status --storage --content
pvesr schedule-now {text}
pvesr status
pvesr update {text} --schedule
pvesubscription get
pveum acl delete {text} --users --groups --tokens --roles!
pveum acl list
pveum acl modify {text} --users --groups --tokens --roles! --propagate
pveum group add {text}
pveum group delete {group}
pveum role add {text} --privs!
pveum role delete {text}
pveum user delete {text}
pveum user token add {user} {text}
pveum user token remove {user} {text}
pveum user token list {user}
pveum user token permissions {user} {text}
pveversion
pveversion -v
qm config {vm}
qm delsnapshot {vm} {text} --force
qm disk move {vm} {text} {text}
qm enroll-efi-keys {vm}
qm guest cmd {vm} ping
qm listsnapshot {vm}
qm pending {vm}
qm reset {vm}
qm resume {vm}
qm set {vm} --agent --cpu --delete --net --onboot --ide0 --ide2 --sata0 --scsi0 --scsi1 --DISK --DRIVE
qm start {vm}
qm status {vm} --verbose
qm stop {vm}
qm unlock {vm}
vzdump {guest} --storage --mode --compress --bwlimit --fleecing --tmpdir --exclude-path --prune-backups --ionice --pbs-change-detection-mode --performance --pigz --stdexcludes --zstd
pvesh create /cluster/backup --all --schedule --storage
pvesh set /cluster/backup/{text} --notification-mode --enabled --storage --vmid
pvesh set /cluster/firewall/options --enable --policy_in
pvesh set /cluster/notifications/endpoints/{text}/{text} --disable
pvesh set /cluster/notifications/matchers/{text} --disable --target
pvesh set /cluster/sdn
pvesh set /nodes/{node}/firewall/options --enable --nftables
pvesh set /nodes/{node}/lxc/{ct}/firewall/options --enable --policy_in
pvesh set /nodes/{node}/network
pvesh set /nodes/{node}/qemu/{vm}/firewall/options --enable --policy_in
`
  .trim()
  .split('\n')
  .map((line) => line.split(' '));

/** System programs whose options aren't checked. */
const SYSTEM =
  /^(?:apt|apt-cache|btrfs|cat|ceph|chronyc|corosync-cfgtool|df|diff|dpkg|du|findmnt|free|ip|journalctl|ls|lvextend|lvs|openssl|ps|pve\dto\d|proxmox-boot-tool|rados|sleep|smartctl|systemctl|timedatectl|vmstat|zfs|zpool) /;
/** Commands that work only on the local node and its guests. */
const LOCAL = /^(?:qm|pct|vzdump|pvenode|pvesr (?:run|schedule-now|status)|pvecm updatecerts|pvesubscription) /;

/** Whether an object with this type and name exists, such as `vm` 100 or `user` root@pam. */
export type Exists = (kind: string, name: string) => boolean;

/** Returns the errors in a suggested command, or an empty list if it would work. */
export function faultsOf(command: string, exists: Exists): readonly string[] {
  return command.split(/; | && /).flatMap((part) => {
    const fault = faultOf(part, exists);
    return fault === undefined ? [] : [`${part}: ${fault}`];
  });
}

/**
 * Returns what is wrong with a suggested command, or undefined if it is valid.
 *
 * @param node the node that the command runs on, or undefined for any node
 */
function faultOf(part: string, exists: Exists, node?: string): string | undefined {
  if (/<\w+>|undefined/.test(part)) return 'not filled in';
  const [first = '', second = '', ...rest] = part.replace(/^ssh -t /, 'ssh ').split(' ');
  if (first === 'ssh')
    return isThere('node', second, exists) ? faultOf(rest.join(' ').replace(/^"|"$/g, ''), exists, second) : 'no such node';
  // If the user has to fill in the VMID, the node is unknown, so the command can't be prefixed with ssh.
  if (node === undefined && LOCAL.test(part) && !/ (?:VMID|NEWID) /.test(part)) return 'needs ssh to one node';
  if (SYSTEM.test(`${part} `)) return undefined;
  if (first === 'pvesh' && second === 'get')
    return matchTemplate('9.3', rest[0] ?? '') === undefined ? 'no such path' : undefined;
  const words = [...part.matchAll(/'([^']*)'|(\S+)/g)].map((m) => m[1] ?? m[2] ?? '');
  const faults = KNOWN.flatMap((pattern) => misfit(pattern, words, exists) ?? []);
  return faults.length === KNOWN.length ? (faults.find((fault) => fault !== OTHER) ?? 'no such command') : undefined;
}

const OTHER = 'another command';

/** Returns the reason why the command doesn't match the pattern, if any. */
function misfit(pattern: readonly string[], words: readonly string[], exists: Exists): string | undefined {
  const isOption = (word: string): boolean => word.startsWith('--');
  const head = pattern.filter((word) => !isOption(word));
  const given = words.findIndex(isOption);
  const fixed = given < 0 ? words : words.slice(0, given);
  const options = words.filter(isOption);
  if (head.length !== fixed.length) return OTHER;
  for (const [i, word] of head.entries()) {
    const kinds: string[] = [];
    const text = word.replace(/\{(\w+)\}/g, (_, kind: string) => {
      kinds.push(kind);
      return '([^/]+)';
    });
    const match = new RegExp(`^${i > 0 && word === '{text}' ? '(.+)' : text}$`).exec(fixed[i] ?? '');
    if (match === null) return OTHER;
    const wrong = kinds.find((kind, n) => !isThere(kind, match[n + 1] ?? '', exists));
    if (wrong !== undefined) return `${fixed[i]} names no ${wrong}`;
  }
  const allowed = pattern.filter(isOption).map((option) => option.replace('!', ''));
  const unknown = options.find((option) => !allowed.includes(option.replace(/(?<=--(?:net|mp))(?:\d|N)$/, '')));
  const missing = pattern.find((option) => option.endsWith('!') && !options.includes(option.slice(0, -1)));
  if (unknown !== undefined) return `no option ${unknown}`;
  if (missing !== undefined) return `needs ${missing.slice(0, -1)}`;
  const whom = words.flatMap((word, i) =>
    /^--(?:user|group|token)s$/.test(word) ? [[word.slice(2, -1), words[i + 1] ?? '']] : [],
  );
  const stranger = whom.find(([kind = '', name = '']) => !isThere(kind, name, exists));
  return stranger === undefined ? undefined : `${stranger[1]} is no ${stranger[0]}`;
}

/** Upper-case words are placeholders for the user to fill in. */
function isThere(kind: string, name: string, exists: Exists): boolean {
  return /^[A-Z]+$/.test(name) || kind === 'text' || exists(kind, name);
}
