/** A cluster of random guests, and what an administrator who has their plans would answer about them. */
import { agentAnswers } from 'fake-proxmox/world/agent-data.ts';
import { buildGuest } from 'fake-proxmox/world/guest-builder.ts';
import { createRandom } from 'fake-proxmox/world/random.ts';
import { expect } from 'vitest';
import { openWorkers } from '../../support/node-workers.ts';

const GIB = 2 ** 30;
const DAY = 86_400;
/** The demo's third node is offline. */
const OFFLINE = 'pve3';
const UNKNOWN = Symbol('unknown');

function planGuest(random, vmid, { hasTrouble }) {
  const pickOrUnset = (values) => (random.chance(0.3) ? undefined : random.pick(values));
  const isVm = random.chance(0.75);
  const isRunning = random.chance(0.8);
  return {
    vmid,
    isVm,
    isRunning,
    node: random.pick(hasTrouble ? ['pve1', 'pve2', OFFLINE, 'pve4'] : ['pve1', 'pve2', 'pve4']),
    name: `${random.pick(['web', 'db', 'web-db'])}-${vmid}`,
    pool: pickOrUnset(['shop', 'shop/eu', 'erp']),
    tags: ['prod', 'db', 'old'].filter(() => random.chance(0.4)),
    ha: isRunning && random.chance(0.3) ? 'started' : undefined,
    cores: random.pick([1, 2, 8, 12]),
    gib: random.pick([0.5, 2, 16, 24, 300]),
    diskGib: random.pick([8, 100, 900]),
    days: random.pick([3, 200, 400]),
    bios: pickOrUnset(['ovmf', 'seabios']),
    onboot: pickOrUnset([0, 1]),
    vlans: [0, 1].slice(0, random.int(1, 2)).map(() => pickOrUnset([10, 110])),
    hasSnapshot: random.chance(0.2),
    os: random.pick(['debian13', 'ubuntu2404', 'windows']),
    agent: random.pick(hasTrouble ? ['answers', 'answers', 'answers', 'off', 'mute'] : ['answers', 'answers', 'off']),
  };
}

function buildFromPlan(plan, now) {
  const { vmid, isVm, name } = plan;
  const mac = (at) => `BC:24:11:00:0${at}:${(vmid % 256).toString(16).padStart(2, '0')}`;
  const nics = plan.vlans.map((vlan, at) => [
    `net${at}`,
    `${isVm ? 'virtio' : `name=eth${at},hwaddr`}=${mac(at)},bridge=vmbr0${vlan ? `,tag=${vlan}` : ''}`,
  ]);
  const disk = `local-lvm:vm-${vmid}-disk-0,size=${plan.diskGib}G`;
  const ownSettings = isVm
    ? {
        name,
        scsi0: disk,
        bios: plan.bios,
        ostype: plan.os === 'windows' ? 'win11' : 'l26',
        agent: plan.agent === 'off' ? undefined : '1',
      }
    : { hostname: name, rootfs: disk, ostype: 'debian' };
  const settings = {
    cores: plan.cores,
    memory: plan.gib * 1024,
    onboot: plan.onboot,
    tags: plan.tags.join(';') || undefined,
    ...ownSettings,
  };
  const config = Object.fromEntries([...Object.entries(settings), ...nics].filter(([, value]) => value !== undefined));
  const spec = {
    ...{ vmid, node: plan.node, pool: plan.pool, hastate: plan.ha, config },
    power: plan.isRunning ? 'running' : 'stopped',
    uptime: plan.days * DAY,
    agent: plan.agent === 'answers' ? agentAnswers(name, plan.os, [], GIB) : { kind: plan.agent },
    snapshots: plan.hasSnapshot ? [{ name: 'before', snaptime: now - DAY, description: '', config }] : [],
  };
  return buildGuest(isVm ? 'qemu' : 'lxc', spec, now, 64);
}

/** With trouble, one node is offline and some agents are silent. */
export async function openFleet(seed, { guests = 40, hasTrouble = false } = {}) {
  const random = createRandom(`fleet/${seed}`);
  const lab = await openWorkers({ nodes: 4, guests: 1, authDelayMs: 3_000 });
  const { world } = lab.demo;
  const plans = Array.from({ length: guests }, (_, at) => planGuest(random, 2000 + at, { hasTrouble }));
  world.guests.clear();
  for (const plan of plans) world.guests.set(plan.vmid, buildFromPlan(plan, world.now / 1000));
  const { call } = lab.start({ role: 'auditor' });
  const ask = async (args, tool = 'list_guests') => (await lab.run(call(tool, args))).structured;
  return { lab, random, plans, ask };
}

/** A value that only the guest's node can give. */
const fromNode = (valuesOf) => (plan) => (plan.node === OFFLINE ? UNKNOWN : valuesOf(plan));
const reportsOs = (plan) => plan.isVm && plan.isRunning && plan.agent === 'answers';

/** For each field, a guest's values: none if it can't have one. */
const VALUES = {
  node: (plan) => [plan.node],
  type: (plan) => [plan.isVm ? 'qemu' : 'lxc'],
  pool: (plan) => [plan.pool ?? 'none'],
  tags: (plan) => (plan.tags.length > 0 ? plan.tags : ['none']),
  ha: (plan) => [plan.ha ?? 'none'],
  name: fromNode((plan) => [plan.name]),
  status: fromNode((plan) => [plan.isRunning ? 'running' : 'stopped']),
  cpus: fromNode((plan) => [plan.cores]),
  memory: fromNode((plan) => [plan.gib]),
  uptime: fromNode((plan) => (plan.isRunning ? [plan.days] : [])),
  disk_size: fromNode((plan) => [plan.diskGib]),
  // A container has no BIOS, whether or not its node answers.
  bios: (plan) => (plan.isVm ? fromNode(({ bios = 'seabios' }) => [bios])(plan) : []),
  onboot: fromNode((plan) => [plan.onboot ?? 0]),
  vlan: fromNode((plan) => plan.vlans.map((vlan) => vlan ?? 'none')),
  snapshots: fromNode((plan) => [plan.hasSnapshot ? 'before' : 'none']),
};

const WANTED = {
  node: ['pve1', 'pve3'],
  type: ['qemu', 'lxc'],
  pool: ['shop', 'shop/eu', 'erp', 'none'],
  tags: ['prod', 'db', 'none'],
  ha: ['started', 'none'],
  status: ['running', 'stopped'],
  bios: ['ovmf', 'seabios'],
  onboot: [0, 1],
  vlan: [10, 110, 'none'],
  snapshots: ['before', 'none'],
};
const LIMITS = {
  cpus: ['', [1, 8, 9]],
  memory: ['G', [0.5, 16, 20]],
  uptime: ['d', [100, 365]],
  disk_size: ['G', [8, 100, 500]],
};
const COMPARE = { '<': (a, b) => a < b, '<=': (a, b) => a <= b, '>': (a, b) => a > b, '>=': (a, b) => a >= b };

function conditionOn(field, text, isNegated, matches) {
  const holds = (plan) => {
    const values = VALUES[field](plan);
    return values === UNKNOWN ? undefined : values.length > 0 && values.some(matches) !== isNegated;
  };
  return { text, holds };
}

function randomEquality(random) {
  const field = random.pick(Object.keys(WANTED));
  const wanted = [0, 1].slice(0, random.int(1, 2)).map(() => random.pick(WANTED[field]));
  const isNegated = random.chance(0.4);
  const matches = (own) => wanted.some((value) => own === value || (field === 'pool' && own.startsWith(`${value}/`)));
  return conditionOn(field, `${field}${isNegated ? '!=' : '='}${wanted.join('|')}`, isNegated, matches);
}

function randomComparison(random) {
  const field = random.pick(Object.keys(LIMITS));
  const [unit, limits] = LIMITS[field];
  const [operator, limit] = [random.pick(Object.keys(COMPARE)), random.pick(limits)];
  return conditionOn(field, `${field}${operator}${limit}${unit}`, false, (own) => COMPARE[operator](own, limit));
}

function randomName(random) {
  const [part, isNegated] = [random.pick(['web', 'db-', '201', '.']), random.chance(0.4)];
  return conditionOn('name', `name${isNegated ? '!~' : '~'}${part}`, isNegated, (own) => own.includes(part));
}

/** Without an agent, the OS type tells Windows from Linux, but not one VM's distribution from another's. */
function randomOs(random) {
  const [wanted, isNegated] = [random.pick(['windows', 'debian', 'ubuntu']), random.chance(0.4)];
  const isIt = (plan) => {
    if (plan.node === OFFLINE) return undefined;
    if (!plan.isVm) return wanted === 'debian';
    const isDecided = reportsOs(plan) || plan.os === 'windows' || wanted === 'windows';
    return isDecided ? plan.os.startsWith(wanted) : undefined;
  };
  return {
    text: `os${isNegated ? '!~' : '~'}${wanted}`,
    holds: (plan) => (isIt(plan) === undefined ? undefined : isIt(plan) !== isNegated),
  };
}

function randomConditions(random, least) {
  const kinds = [randomEquality, randomEquality, randomComparison, randomName, randomOs];
  return Array.from({ length: random.int(least, 3) }, () => random.pick(kinds)(random));
}

function sift(plans, conditions) {
  const possible = plans.filter((plan) => !conditions.some(({ holds }) => holds(plan) === false));
  const isMatch = (plan) => conditions.every(({ holds }) => holds(plan));
  return { matches: possible.filter(isMatch), undecided: possible.filter((plan) => !isMatch(plan)) };
}

const vmidsOf = (rows) => rows.map(({ vmid }) => vmid);
const unknownVmidsIn = ({ unknown = [] }) => unknown.flatMap(({ vmids }) => vmids.map(Number)).sort();

/** Asks one random `where=`, and compares the answer with the plans. */
export async function checkRandomConditions({ random, plans, ask }) {
  const conditions = randomConditions(random, 1);
  const where = conditions.map(({ text }) => text);
  const { matches, undecided } = sift(plans, conditions);
  const answer = await ask({ where });
  expect(vmidsOf(answer.guests), where.join()).toEqual(vmidsOf(matches));
  expect(unknownVmidsIn(answer), where.join()).toEqual(vmidsOf(undecided));
  expect(/is unknown for (\d+) guest/.exec(answer.summary)?.[1] ?? '0', answer.summary).toBe(String(undecided.length));
  if (undecided.length > 0) expect(answer.coverage).toBe('partial');
}

/** Asks one random `by=`, perhaps with conditions, and compares every total with the plans. */
export async function checkRandomGroups({ random, plans, ask }) {
  const conditions = randomConditions(random, 0);
  const by = random.pick(['node', 'type', 'pool', 'tags', 'ha', 'status', 'cpus', 'bios', 'onboot', 'vlan']);
  const args = { by, where: conditions.map(({ text }) => text), fields: ['disk_size'], sort: random.pick(['cpus', 'memory']) };
  const { matches, undecided } = sift(plans, conditions);
  const labelsOf = (plan) => {
    const values = VALUES[by](plan);
    if (values === UNKNOWN) return ['unknown'];
    return values.length === 0 ? ['n/a'] : values.map(String);
  };
  const expected = [...new Set(matches.flatMap(labelsOf))].map((value) => {
    const members = matches.filter((plan) => labelsOf(plan).includes(value));
    const known = members.filter(({ node }) => node !== OFFLINE);
    const total = (amountOf) => (known.length === 0 ? undefined : known.reduce((sum, plan) => sum + amountOf(plan), 0));
    return {
      value,
      guests: members.length,
      running: total(({ isRunning }) => Number(isRunning)),
      cpus: total(({ cores }) => cores),
      memory_bytes: total(({ gib }) => gib * GIB),
      disk_size_bytes: total(({ diskGib }) => diskGib * GIB),
      incomplete: members.length - known.length || undefined,
    };
  });
  const sortKey = args.sort === 'cpus' ? 'cpus' : 'memory_bytes';
  expected.sort((a, b) => (b[sortKey] ?? -1) - (a[sortKey] ?? -1) || a.value.localeCompare(b.value, 'en', { numeric: true }));
  const answer = await ask(args);
  const withoutBlanks = (row) => Object.fromEntries(Object.entries(row).filter(([, cell]) => cell !== null));
  expect(answer.groups.map(withoutBlanks), JSON.stringify(args)).toEqual(expected);
  const unknownGuests = [...undecided, ...matches.filter(({ node }) => node === OFFLINE)];
  expect(unknownVmidsIn(answer), JSON.stringify(args)).toEqual(vmidsOf(unknownGuests).sort());
}
