/** Takes each storage of a cluster away in turn, in every way, and expects an alarm for just the guests and jobs that need it. */
import { describe, expect, test } from 'vitest';
import { rows } from '../../../src/view/answers.ts';
import { HomeLab } from '../../support/home-lab.ts';
import { GIB } from '../../support/small-cluster.ts';

const CLOUD_INIT = (vmid, storage = 'base') => ({ ide2: `${storage}:${vmid}/vm-${vmid}-cloudinit.qcow2,media=cdrom` });

/** Each guest has its boot disk on `base`, and one more need, which names a storage of its own. */
const NEEDS = {
  data: ['qemu', (vmid) => ({ scsi1: `data:${vmid}/vm-${vmid}-disk-1.raw,size=8G` })],
  efi: ['qemu', (vmid) => ({ bios: 'ovmf', efidisk0: `efi:${vmid}/vm-${vmid}-disk-1.raw,size=1M` })],
  tpm: ['qemu', (vmid) => ({ tpmstate0: `tpm:${vmid}/vm-${vmid}-disk-1.raw,size=4M` })],
  isos: ['qemu', () => ({ ide2: 'isos:iso/debian.iso,media=cdrom' })],
  init: ['qemu', (vmid) => CLOUD_INIT(vmid, 'init')],
  users: ['qemu', (vmid) => ({ ...CLOUD_INIT(vmid), cicustom: 'user=users:snippets/user.yaml' })],
  nets: ['qemu', (vmid) => ({ ...CLOUD_INIT(vmid), cicustom: 'user=base:snippets/user.yaml,network=nets:snippets/net.yaml' })],
  hooks: ['qemu', () => ({ hookscript: 'hooks:snippets/hook.sh' })],
  cthooks: ['lxc', () => ({ hookscript: 'cthooks:snippets/hook.sh' })],
  mounts: ['lxc', (vmid) => ({ mp0: `mounts:${vmid}/vm-${vmid}-disk-1.raw,mp=/srv,backup=1,size=8G` })],
};
/** The same, for what no start reads. */
const LEFTOVERS = {
  unused: ['qemu', (vmid) => ({ unused0: `unused:${vmid}/vm-${vmid}-disk-1.raw` })],
  nodrive: ['qemu', () => ({ cicustom: 'user=nodrive:snippets/user.yaml' })],
};
const GUESTS = Object.entries({ ...NEEDS, ...LEFTOVERS }).map(([storage, [type, configOf]], i) => {
  const vmid = 100 + i;
  const bootDisk = { [type === 'lxc' ? 'rootfs' : 'scsi0']: `base:${vmid}/vm-${vmid}-disk-0.raw,size=8G` };
  return { vmid, type, storage, config: { ...bootDisk, ...configOf(vmid) } };
});
const CONTAINERS = GUESTS.filter(({ type }) => type === 'lxc').map(({ vmid }) => vmid);

const JOBS = [
  { id: 'nightly', all: 1, storage: 'pbs', needs: ['pbs'] },
  { id: 'fleeced', all: 1, storage: 'pbs', fleecing: { enabled: 1, storage: 'fast' }, needs: ['pbs', 'fast'] },
  { id: 'unfleeced', all: 1, storage: 'pbs', fleecing: { enabled: 0, storage: 'fast' }, needs: ['pbs'] },
  { id: 'containers', vmid: CONTAINERS.join(), storage: 'pbs', fleecing: { enabled: 1, storage: 'fast' }, needs: ['pbs'] },
  { id: 'off', all: 1, enabled: 0, storage: 'pbs', fleecing: { enabled: 1, storage: 'fast' }, needs: [] },
];
const STORAGES = ['base', 'fast', ...GUESTS.map(({ storage }) => storage)];

/** Each loss changes the storage's definition, or removes it. A hook script is run by its path, so only a removal stops it. */
const LOSSES = {
  removed: () => [],
  disabled: (definition) => ({ ...definition, disable: 1 }),
  'limited to another node': (definition) => ({ ...definition, nodes: 'pve2' }),
};

function clusterWithout(lost, loss) {
  const lab = new HomeLab();
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  const content = 'images,rootdir,iso,snippets';
  const shares = STORAGES.map((storage, i) => ({
    ...{ storage, type: 'nfs', shared: 1, content, server: `10.0.1.${i}`, path: `/mnt/pve/${storage}` },
    ...{ total: (900 + i) * GIB, used: 200 * GIB },
  }));
  lab.storages.push(...shares);
  for (const { vmid, type, config } of GUESTS) lab.addGuest(vmid, { type, config });
  lab.jobs = JOBS.map(({ needs, ...job }) => ({ type: 'vzdump', enabled: 1, schedule: '02:00', mode: 'snapshot', ...job }));
  lab.responses['/nodes/{node}/storage/{storage}/content'] = [{ volid: 'isos:iso/debian.iso', content: 'iso' }];
  lab.responses['/storage'] = lab.storages.flatMap(({ total, used, ...row }) => (row.storage === lost ? LOSSES[loss](row) : row));
  lab.storages = lab.storages.filter(({ storage }) => storage !== lost);
  return lab;
}

async function alarmsOf(lab, check) {
  const { viewData } = await lab.ask('check_health', { check });
  return rows(viewData, 'details').filter((row) => row.check === `PVE-${check}` && row.severity !== 'info');
}

function guestsThatNeed(lost, loss) {
  const isStopper = (storage) => storage in NEEDS && (loss === 'removed' || !storage.endsWith('hooks'));
  return GUESTS.filter(({ storage }) => lost === 'base' || (storage === lost && isStopper(storage))).map(({ vmid }) => vmid);
}

const unique = (values) => [...new Set(values)].sort();

describe.each(Object.keys(LOSSES))('a storage that is %s', (loss) => {
  test.each([...STORAGES, 'pbs', 'none at all'])('%s', async (lost) => {
    const lab = clusterWithout(lost, loss);
    const vmids = guestsThatNeed(lost, loss);
    expect(unique((await alarmsOf(lab, 'G24')).map(({ on }) => Number(on)))).toEqual(vmids);

    const jobs = JOBS.filter(({ needs }) => needs.includes(lost)).map(({ id }) => id);
    expect(unique((await alarmsOf(lab, 'B04')).map(({ on }) => on))).toEqual(jobs.sort());
  });

  test.each(Object.keys(NEEDS))('%s: get_guest and the reboot plan agree with the health check', async (lost) => {
    const lab = clusterWithout(lost, loss);
    const { vmid } = GUESTS.find(({ storage }) => storage === lost);
    const cannotStart = guestsThatNeed(lost, loss).includes(vmid);
    const { viewData } = await lab.ask('get_guest', { vmid });
    expect(rows(viewData, 'findings').some(({ id }) => id === 'PVE-G24')).toBe(cannotStart);

    const { structured } = await lab.ask('get_node_status', { node: 'pve1', sections: ['reboot'] }, { form: 'structured' });
    expect(structured.reboot.safe).toBe(cannotStart ? 'no' : 'yes');
  });
});
