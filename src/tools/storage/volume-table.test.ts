import { expect, test } from 'vitest';
import { VolumeLab } from '../../../test/support/volume-lab.ts';

const ISO = 'local:iso/a.iso';
const SNIPPET = 'local:snippets/a.sh';
const inDrive = { config: { ide2: `${ISO},media=cdrom` } };
const onPve2 = { node: 'pve2' };

async function flagsOf(lab: VolumeLab, volid: string) {
  lab.addVolume(volid);
  const { volumes } = await lab.list({ storage: volid.split(':')[0], node: 'pve1' });
  return volumes[0].flags?.join();
}

test.each([
  [ISO, 'in a drive', inDrive, 'used by 100'],
  [ISO, "in a template's drive", { ...inDrive, row: { template: 1 } }, 'used by 100'],
  [ISO, 'in a drive on another node', { ...inDrive, row: onPve2 }, undefined],
  [
    ISO,
    'in the drive of an HA guest there',
    { ...inDrive, row: { ...onPve2, hastate: 'started' } },
    'needed if HA moves 100 here',
  ],
  [ISO, 'that a hidden path may name', { config: { args: '-cdrom /var/lib/vz/template/iso/a.iso' } }, 'users unknown'],
  [ISO, 'that nothing names', { config: { args: '-device isa-applesmc,osk=abc' } }, undefined],
  [SNIPPET, 'as a hook script', { config: { hookscript: SNIPPET } }, 'used by 100'],
  [SNIPPET, 'for cloud-init', { config: { cicustom: `meta=nas:snippets/b,user=${SNIPPET}` } }, 'used by 100'],
  ['tank:vm-100-disk-1', 'in no configuration', {}, 'orphaned: not in the configuration of 100'],
  ['tank:vm-100-disk-0', 'whose removal is pending', { pending: { scsi0: null } }, undefined],
  ['tank:vm-100-disk-1', 'in a snapshot', { snapshots: { old: { scsi1: 'tank:vm-100-disk-1' } } }, 'used by a snapshot of 100'],
])('%s %s', async (volid, _, guest, flags) => {
  const lab = new VolumeLab();
  lab.addGuest(100, guest);
  expect(await flagsOf(lab, volid)).toBe(flags);
});

test('an image names all its users, and has unknown ones if a guest that can reach it is unread', async () => {
  const lab = new VolumeLab();
  for (const vmid of [100, 101]) lab.addGuest(vmid, inDrive);
  expect(await flagsOf(lab, ISO)).toBe('used by 100, 101');
  lab.fails = ({ path }) => (path.endsWith('/config') ? { status: 500, reason: 'got timeout' } : undefined);
  expect(await flagsOf(lab, ISO)).toBe('users unknown');
});

test("a disk on a shared storage isn't called an orphan, since another host may use it", async () => {
  const lab = new VolumeLab();
  lab.addGuest(100);
  for (const vmid of [100, 205]) lab.addVolume(`nas:${vmid}/vm-${vmid}-disk-1.raw`);
  const answer = await lab.list({ storage: 'nas' });
  expect(answer.volumes.map(({ flags }) => flags)).toEqual([['not in the configuration of 100'], ['no guest of this cluster']]);
  expect(answer.summary).toContain('including 2 disks that no guest of this cluster uses');
  expect(JSON.stringify(answer)).not.toMatch(/orphan|no such guest/);
});
