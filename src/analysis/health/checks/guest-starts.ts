import { DAY } from '../../../answer/durations.ts';
import { formatDuration, shortList } from '../../../answer/units.ts';
import { propertiesOf } from '../../../api/lenient.ts';
import { see } from '../../../api/words.ts';
import { overSsh } from '../../../findings/advice.ts';
import type { CheckId } from '../../../findings/check-ids.ts';
import { type Cause, type Finding, onGuest } from '../../../findings/finding.ts';
import type { Severity } from '../../../findings/severity.ts';
import type { BackupJob } from '../../../pve/backups/read-jobs.ts';
import { isIsoImage } from '../../../pve/guests/guest-disks.ts';
import { type GuestConfig, hasHookScript } from '../../../pve/guests/read-guest-config.ts';
import { hasExpiredSecureBootKeys } from '../../../pve/guests/secure-boot.ts';
import { isActive } from '../../../pve/inventory/guest-state.ts';
import type { Guest } from '../../../pve/inventory/read-inventory.ts';
import { isBridge } from '../../../pve/nodes/network-faults.ts';
import { isNeeded } from '../../placement/guest-dependencies.ts';
import { type StartObstacle, startObstacles } from '../../placement/start-obstacles.ts';
import { type Check, defineCheck } from './define-check.ts';
import { eachConfig } from './each-guest.ts';
import { isInBackupJob, startsByItself, usageOf } from './guest-intent.ts';

/** A guest that has been running this long is a service, not an experiment. */
const PERMANENT = 30 * DAY;

/** The checks that say why a guest can't start. */
export const START_OBSTACLES: readonly CheckId[] = ['PVE-G24', 'PVE-G29', 'PVE-G30', 'PVE-G22', 'PVE-G01'];

/** Checks on whether guests can start, now or after their node reboots. Locks and HA errors have checks of their own. */
export const guestStartChecks: readonly Check[] = [
  defineCheck({
    id: 'PVE-G22',
    area: 'guests',
    severity: 'warning',
    what: "Guest uses a bridge that doesn't exist on its node",
    why: "the guest can't be started there",
    command: 'ssh <node> <qm> config <vmid>; ssh <node> ls /sys/class/net',
    remark: "the API doesn't list a bridge that a script or a file in /etc/network/interfaces.d creates",
    needs: ['details', 'networks', 'sdn'],
    uses: ['jobs'],
    judge: ({ details, networks, sdn, jobs }) => {
      const vnets = new Set(sdn.vnets.map((v) => v.id));
      return eachConfig(details, (config, guest) => {
        const network = networks.get(guest.node);
        // The API hides bridges from tokens without SDN.Audit.
        if (network === undefined || network.hidesBridges === true || !network.interfaces.some(isBridge)) return undefined;
        const existing = new Set(network.interfaces.map((i) => i.name));
        const lost = config.nics.filter((n) => n.bridge !== undefined && !existing.has(n.bridge) && !vnets.has(n.bridge));
        if (lost.length === 0) return undefined;
        const evidence = shortList(lost.map((n) => `${n.key} on ${n.bridge}`));
        if (hasHookScript(config)) return { evidence: `${evidence}, unless its hook script creates it`, severity: 'info' };
        if (usageOf(guest, config) !== 'off') return evidence;
        return { evidence, severity: guest.type === 'qemu' ? whileOff(guest, jobs) : 'info' };
      });
    },
  }),
  defineCheck({
    id: 'PVE-G23',
    area: 'guests',
    severity: 'warning',
    what: 'Running guest not set to start at boot',
    why: 'it stays off after its node reboots or loses power',
    change: {
      steps: ['ssh <node> <qm> set <vmid> --onboot 1'],
      risk: 'It then starts with every boot. First make sure that no other guest that does so needs its devices, disks or addresses',
    },
    needs: ['details'],
    judge: ({ details }) =>
      eachConfig(details, (config, guest) => {
        if (guest.status !== 'running' || startsByItself(config, guest)) return undefined;
        const { uptime = 0 } = guest;
        if (uptime >= PERMANENT) return `onboot is off, though it has run for ${formatDuration(uptime)}`;
        return { evidence: 'onboot is off', severity: 'info' };
      }),
  }),
  defineCheck({
    id: 'PVE-G24',
    area: 'guests',
    severity: 'critical',
    what: 'Disk on an unavailable storage',
    why: "the guest won't start, or fails as soon as it uses the disk",
    command: 'ssh <node> <qm> config <vmid>',
    needs: ['details', 'allStorages', 'storages'],
    uses: ['jobs'],
    judge: ({ details, allStorages, storages, jobs }) =>
      eachConfig(details, (config, guest) => {
        const found = ofKind(startObstacles({ guest, config, definitions: allStorages, storages }), 'storage');
        if (found.length === 0) return undefined;
        const causedBy = found.flatMap(({ disk }): Cause[] => [
          { check: 'PVE-S01', storage: disk?.storage, node: guest.node },
          { check: 'PVE-S02', storage: disk?.storage, node: guest.node },
        ]);
        const lacksDisk = found.some(({ disk }) => disk && isNeeded(disk));
        const severity = isActive(guest) && lacksDisk ? 'critical' : gradeStart(config, guest, jobs);
        return { evidence: textOf(found), severity, causedBy };
      }),
  }),
  defineCheck({
    id: 'PVE-G29',
    area: 'guests',
    severity: 'critical',
    stake: 'data',
    what: 'Configured disk is missing',
    why: "the guest won't start",
    needs: ['details', 'volumes'],
    judge: ({ details, volumes }) =>
      eachConfig(details, (config, guest) => {
        // A storage doesn't list an ISO image among its disks, though a VM can attach it as one.
        const lost = config.disks.filter((d) => isNeeded(d) && !isIsoImage(d) && volumes.has(d.volume, guest) === false);
        const storage = lost[0]?.storage;
        if (storage === undefined) return undefined;
        return {
          evidence: textOf(ofKind(startObstacles({ guest, config, lost }), 'volume')),
          severity: usageOf(guest, config) === 'off' ? 'warning' : 'critical',
          command: `${overSsh(guest.node, 'pvesm', 'list', storage)}; ssh <node> <qm> config <vmid>`,
          causedBy: [{ check: 'PVE-S09', storage, node: guest.node }],
        };
      }),
  }),
  defineCheck({
    id: 'PVE-G30',
    area: 'guests',
    severity: 'critical',
    what: "VM can't start",
    why: 'it lacks an ISO image, a device, memory or CPUs; while it is stopped, its backups can fail too',
    next: see('get_guest', 'vmid=<vmid>'),
    needs: ['details', 'nodes'],
    also: ['missingImages', 'takenDevices', 'figures'],
    uses: ['jobs'],
    judge: ({ details, nodes, missingImages, takenDevices, jobs }) =>
      eachConfig(details, (config, guest) => {
        const node = nodes.find((n) => n.node === guest.node);
        const all = startObstacles({
          guest,
          config,
          node,
          lost: missingImages?.get(guest.vmid),
          taken: takenDevices?.get(guest.vmid),
        });
        const found = isActive(guest) ? ofKind(all, 'volume') : ofKind(all, 'volume', 'device', 'memory', 'cpus');
        if (found.length === 0) return undefined;
        const evidence = isActive(guest) ? `once it is stopped: ${textOf(found)}` : textOf(found);
        // VMs that take turns with one graphics card are common.
        const takesTurns = found.every(({ kind }) => kind === 'device');
        if (takesTurns && hasHookScript(config))
          return { evidence: `${evidence}; its hook script may free it`, severity: 'info' };
        if (takesTurns && !startsByItself(config, guest)) return { evidence, severity: 'info' };
        return { evidence, severity: gradeStart(config, guest, jobs) };
      }),
  }),
  defineCheck({
    id: 'PVE-G33',
    area: 'guests',
    severity: 'info',
    what: 'No disk in the boot order',
    why: "unless it boots from the network, the VM won't find its system at the next start",
    remark: 'web interface: the VM, Options, Boot Order',
    needs: ['details'],
    judge: ({ details }) =>
      eachConfig(details, ({ values, disks }) => {
        const order = propertiesOf(values.get('boot')).get('order')?.split(';');
        const own = disks.filter((d) => d.kind === 'disk').map((d) => d.key);
        const boots = (key: string) => /^(?:hostpci|usb)/.test(key) || disks.some((d) => d.key === key && d.volume !== 'none');
        if (order === undefined || own.length === 0 || order.some(boots)) return undefined;
        return `boot order ${order.join(', ')} lacks ${shortList(own)}`;
      }),
  }),
  defineCheck({
    id: 'PVE-G35',
    area: 'guests',
    severity: 'info',
    stake: 'other',
    what: 'Secure Boot certificates of 2011 expired',
    why: "the VM gets no more Secure Boot updates, and boot loaders signed only with those of 2023 won't start",
    change: {
      steps: ['ssh <node> qm enroll-efi-keys <vmid>'],
      risk: 'First suspend BitLocker, or it asks for its recovery key, and shut the VM down. Older releases lack this command',
    },
    needs: ['details'],
    judge: ({ details }) =>
      eachConfig(details, (config) => (hasExpiredSecureBootKeys(config) ? 'efidisk0 lacks ms-cert=2023k' : undefined)),
  }),
  defineCheck({
    id: 'PVE-G36',
    area: 'guests',
    severity: 'warning',
    what: "Guest uses a bridge that doesn't start at boot",
    why: "after its node reboots, the bridge is missing and the guest can't start",
    remark: 'web interface: node, System, Network, the bridge, Autostart',
    needs: ['details', 'networks'],
    judge: ({ details, networks }) =>
      eachConfig(details, (config, guest) => {
        if (usageOf(guest, config) === 'off') return undefined;
        // Open vSwitch can start its bridges in a way that the API doesn't show.
        const manual = (networks.get(guest.node)?.interfaces ?? []).filter((i) => i.type === 'bridge' && !i.autostart);
        const nics = config.nics.filter((nic) => manual.some(({ name }) => name === nic.bridge));
        if (nics.length === 0) return undefined;
        const evidence = shortList(nics.map((nic) => `${nic.key} on ${nic.bridge}`));
        return hasHookScript(config) ? { evidence: `${evidence}, unless its hook script starts it`, severity: 'info' } : evidence;
      }),
  }),
  defineCheck({
    id: 'PVE-G37',
    area: 'guests',
    severity: 'critical',
    what: 'Guest is down, though it was told to start',
    why: 'it is set to start at boot, and no task has stopped it since its last start',
    next: see('get_guest', 'vmid=<vmid>'),
    needs: ['lastStarts', 'details'],
    judge: ({ lastStarts, details }, { now }) =>
      lastStarts.map(({ guest, task: { start = now }, why }): Finding => {
        const ago = `${formatDuration(Math.max(0, now - start))} ago`;
        const on = onGuest(guest);
        if (why === undefined) {
          const evidence = `started ${ago}; since then it was shut down from inside, crashed or was killed`;
          // The user of a desktop shuts it down from inside.
          return { on, evidence, severity: isDesktop(details.get(guest.vmid)?.config) ? 'info' : 'warning' };
        }
        const causedBy = START_OBSTACLES.map((check) => ({ check, vmid: guest.vmid }));
        return { on, evidence: `its start failed ${ago}: ${why}`, causedBy };
      }),
  }),
];

/** How much it matters that a guest's next start will fail. */
function gradeStart(config: GuestConfig, guest: Guest, jobs: readonly BackupJob[] | undefined): Severity {
  const usage = usageOf(guest, config);
  if (usage === 'off') return whileOff(guest, jobs);
  return usage === 'unknown' || isActive(guest) ? 'warning' : 'critical';
}

/** A guest that is off on purpose still has to start, or show its disks, for a backup. */
function whileOff(guest: Guest, jobs: readonly BackupJob[] | undefined): Severity {
  return isInBackupJob(guest, jobs) === false ? 'info' : 'warning';
}

/** A VM whose screen is a graphics card that is passed through. */
function isDesktop(config: GuestConfig | undefined): boolean {
  return [...(config?.values ?? [])].some(([key, value]) => key.startsWith('hostpci') && /\bx-vga=(?:1|on)\b/.test(value));
}

function ofKind(obstacles: readonly StartObstacle[], ...kinds: readonly StartObstacle['kind'][]): readonly StartObstacle[] {
  return obstacles.filter(({ kind }) => kinds.includes(kind));
}

function textOf(obstacles: readonly StartObstacle[]): string {
  return obstacles.map(({ text }) => text).join(', ');
}
