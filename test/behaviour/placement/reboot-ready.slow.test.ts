/** Follows a reboot plan on the simulator as a playbook would: it takes one step, and asks the same server again. */
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { createAreas } from 'fake-proxmox/world/create-areas.ts';
import { createCore } from 'fake-proxmox/world/create-core.ts';
import { generatedGuest } from 'fake-proxmox/world/generate-guests.ts';
import { expect, onTestFinished, test } from 'vitest';
import { openHarness } from '../../support/harness.ts';

const NODE = 'pve5';
const OPTIONS = { nodes: 6, guests: 0, now: Date.UTC(2026, 10, 30, 12), authDelayMs: 0 };

/** The simulator's three sound nodes, pve4 to pve6, on a healthy Ceph. Of pve5's three guests, `haCount` are under HA. */
function createSoundWorld({ haCount = 0, options = {} }) {
  const core = createCore(OPTIONS);
  core.nodes.splice(0, 3);
  core.nodes[0].local = true;
  core.guestsOn = (node) => [...core.guests.values()].filter((guest) => guest.node === node);
  for (const [index, vmid] of [1000, 1001, 1002].entries()) {
    const guest = generatedGuest(vmid, NODE, 'demo', OPTIONS.now / 1000);
    core.guests.set(vmid, Object.assign(guest, { hastate: index < haCount ? 'started' : undefined }));
  }
  for (const { type, section } of core.storages)
    if (type === 'rbd') Object.assign(section, { monhost: undefined, pool: 'vm-pool' });
  const areas = createAreas(core);
  areas.ceph.state = 'present';
  for (const osd of areas.ceph.osds) Object.assign(osd, { up: true, pgs: 100 });
  for (const flag of areas.ceph.flags) flag.value = 0;
  Object.assign(areas.config.options, { ha: { shutdown_policy: 'conditional' }, migration: undefined }, options);
  const { users, acl, roles } = areas.access;
  return { ...core, areas, users, acl, roles, quorate: true, coarseHistory: true };
}

async function openCluster(setUp = {}) {
  const world = createSoundWorld(setUp);
  const { ceph, ha } = world.areas;
  const demo = await createLocalCluster(OPTIONS, world);
  const harness = await openHarness({ demo });
  onTestFinished(() => harness.close());

  return {
    async ask() {
      await demo.clock.sleep(11_000);
      const args = { node: NODE, sections: ['reboot'] };
      return (await harness.call('get_node_status', args, { form: 'structured' })).structured;
    },
    move({ vmid, to }) {
      world.guests.get(vmid).node = to;
      for (const resource of ha.resources) if (resource.vmid === vmid) resource.node = to;
    },
    startMaintenance: () =>
      Object.assign(
        ha.lrms.find(({ node }) => node === NODE),
        { state: 'maintenance' },
      ),
    setNoout: () =>
      Object.assign(
        ceph.flags.find(({ name }) => name === 'noout'),
        { value: 1 },
      ),
  };
}

/** Takes the first step that the plan's first line asks for, and returns its name. */
function takeStep(cluster, { summary, reboot_guests: guests = [] }) {
  const [, step] = /First (migrate|use maintenance mode|wait|run `ceph osd set noout`)/.exec(summary) ?? [];
  if (step === 'migrate') cluster.move(guests.find(({ action }) => action.startsWith('migrate')));
  if (step === 'use maintenance mode') cluster.startMaintenance();
  if (step === 'wait') cluster.move(guests.find(({ action }) => action === 'HA moves it'));
  if (step?.includes('noout')) cluster.setNoout();
  return step?.includes('noout') ? 'noout' : step;
}

/** Returns what `ready` said before each step, and after the last. */
async function followPlan(cluster) {
  const history = [];
  while (history.length < 10) {
    const plan = await cluster.ask();
    expect([plan.reboot.safe, plan.unexpected_gaps], plan.summary).toEqual(['yes', []]);
    const step = takeStep(cluster, plan);
    history.push([plan.reboot.ready, step]);
    if (step === undefined) break;
  }
  return history;
}

const notReadyBefore = (...steps) => [...steps.map((step) => [false, step]), [true, undefined]];

test('with Ceph, the node is ready once its guests have left and noout is set', async () => {
  expect(await followPlan(await openCluster())).toEqual(notReadyBefore('migrate', 'migrate', 'migrate', 'noout'));
});

test('noout is asked for only until it is set, but unsetting it stays in the plan', async () => {
  const cluster = await openCluster();
  cluster.setNoout();
  expect((await cluster.ask()).summary).toContain('ceph osd unset noout');
  expect(await followPlan(cluster)).toEqual(notReadyBefore('migrate', 'migrate', 'migrate'));
});

test('with automatic rebalancing, it is ready once maintenance mode has moved the guests of HA', async () => {
  const cluster = await openCluster({ haCount: 2, options: { crs: { ha: 'dynamic', 'ha-auto-rebalance': 1 } } });
  expect(await followPlan(cluster)).toEqual(notReadyBefore('migrate', 'use maintenance mode', 'wait', 'wait', 'noout'));
  expect((await cluster.ask()).notes.join()).toContain(`node-maintenance disable ${NODE}`);
});

test('guests that HA moves during the shutdown are no step', async () => {
  const cluster = await openCluster({ haCount: 2, options: { ha: { shutdown_policy: 'migrate' } } });
  expect(await followPlan(cluster)).toEqual(notReadyBefore('migrate', 'noout'));
});
