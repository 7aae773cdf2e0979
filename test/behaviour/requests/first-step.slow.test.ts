/** The first `Next:` belongs to the problem of the first line, whatever a lesser alarm would suggest. */
import { createLocalCluster } from 'fake-proxmox/start-demo-cluster.ts';
import { expect, onTestFinished, test } from 'vitest';
import { problemGroups } from '../../../src/findings/groups.ts';
import { optionalSteps, worstCause } from '../../../src/tools/common/details-call.ts';
import { beginsWithStepFor } from '../../../src/tools/health/first-step.ts';
import { failStart, fill, healthyLab } from '../../contract/agreement/planted-faults.ts';
import { openHarness } from '../../support/harness.ts';
import { DAY, type HomeLab, NOW } from '../../support/home-lab.ts';
import { linesOf } from '../../support/read-answer.ts';

/** A lab with a warning that rests on a guest's configuration, which a broad question reuses. */
function labWithUnsafeCache(): HomeLab {
  const lab = healthyLab();
  lab.guests[0].config.scsi0 += ',cache=unsafe';
  return lab;
}

/** Returns the calls that the second of two like questions suggests, without their explanations. */
async function stepsWhenAskedAgain(lab: HomeLab, tool: string, args = {}, options = {}) {
  const server = lab.serve();
  onTestFinished(server.close);
  await server.ask(tool, args);
  await server.pass(20);
  const { text } = await server.ask(tool, args, options);
  return linesOf(text, 'Next').map((step) => /^\w+(?: \w+=\S+)*/.exec(step)?.[0]);
}

test("the steps are those of the first line's problem, and none is a lesser alarm's", async () => {
  const lab = labWithUnsafeCache();
  fill(lab, 'tank', 0.99);
  expect(await stepsWhenAskedAgain(lab, 'check_health')).toEqual([
    expect.stringContaining('storage=tank'),
    'check_health check=S03',
  ]);
});

test('a problem that rests on old data gets the call that names its check', async () => {
  expect(await stepsWhenAskedAgain(labWithUnsafeCache(), 'check_health')).toEqual([
    'get_guest vmid=100',
    'check_health check=G27',
  ]);
});

test.each(['check_health', 'get_cluster_overview'])('%s has a step for a problem that no default tool shows', async (tool) => {
  const lab = labWithUnsafeCache();
  lab.responses['/nodes/{node}/certificates/info'] = [{ filename: 'pve-ssl.pem', notafter: NOW - DAY }];
  expect(await stepsWhenAskedAgain(lab, tool)).toEqual(['check_health check=C01']);
});

/** Returns the steps of `check_health check=` on a node whose statistics are late, which earns a step of its own. */
async function stepsBesideLateStatistics(lab: HomeLab, check: readonly string[], options = {}) {
  const server = lab.serve();
  onTestFinished(server.close);
  lab.responses['/nodes/{node}/status'] = { uptime: 20 * DAY + 200 };
  await server.ask('check_health');
  return (await server.ask('check_health', { check }, { ...options, form: 'structured' })).structured.next;
}

test('so has a question that names checks, if their rows suggest calls', async () => {
  const lab = healthyLab();
  failStart(lab);
  expect(await stepsBesideLateStatistics(lab, ['G27', 'G37'])).toEqual([
    expect.stringMatching(/^get_guest vmid=102/),
    expect.stringContaining('pvestatd'),
  ]);
});

test.each(['check_health', 'get_cluster_overview'])("%s leads to the first line's guest, not the lowest vmid", async (tool) => {
  const lab = healthyLab();
  lab.addGuest(102, { config: { scsi0: 'tank:vm-102-disk-0,size=8G,cache=unsafe', onboot: 0 }, status: 'stopped' });
  lab.addGuest(103, { config: { scsi0: 'tank:vm-103-disk-0,size=8G,cache=unsafe' } });
  const { text } = await lab.ask(tool);
  const [firstStep] = linesOf(text, 'Next');
  expect(
    [text, firstStep].map((words) => /10[23]/.exec(words)?.[0]),
    text,
  ).toEqual(['103', '103']);
});

test.each([
  ['no default tool shows it', {}],
  ['the tool that shows it is switched off', { missing: { names: new Set(['get_metrics']), everywhere: false } }],
])('a question that names checks explains the first line first, if %s', async (_, options) => {
  const lab = labWithUnsafeCache();
  if (options.missing) fill(lab, 'tank', 0.99);
  else lab.responses['/nodes/{node}/certificates/info'] = [{ filename: 'pve-ssl.pem', notafter: NOW - DAY }];
  expect(await stepsBesideLateStatistics(lab, ['S03', 'C01', 'G27'], options)).toEqual([
    expect.stringMatching(`^check_health check=${options.missing ? 'S03' : 'C01'} `),
    expect.stringContaining('pvestatd'),
  ]);
});

test("a question about one check isn't answered with itself", async () => {
  const lab = healthyLab();
  lab.responses['/nodes/{node}/certificates/info'] = [{ filename: 'pve-ssl.pem', notafter: NOW - DAY }];
  expect(await stepsBesideLateStatistics(lab, ['C01'])).toEqual([expect.stringContaining('pvestatd')]);
});

test('the overview explains its first line if the tool that shows more is switched off', async () => {
  const lab = labWithUnsafeCache();
  fill(lab, 'tank', 0.99);
  const missing = { names: new Set(['get_metrics']), everywhere: false };
  expect(await stepsWhenAskedAgain(lab, 'get_cluster_overview', {}, { missing })).toEqual(['check_health check=S03']);
});

test("an optional tool's step counts as that of its own area's finding", () => {
  const [ceph, other] = ['ceph', 'nodes'].map((area) => ({ severity: 'warning', check: { area } }));
  expect([ceph, other].map((cause) => beginsWithStepFor(cause, optionalSteps([ceph])))).toEqual([true, false]);
});

test("of one check's findings, the most urgent gets the step", () => {
  const check = { id: 'PVE-G27' };
  const findings = [9, 1].map((priority, index) => ({
    check,
    severity: 'warning',
    priority,
    causes: [],
    finding: { on: { name: `10${index}` } },
  }));
  expect(worstCause(problemGroups(findings)).finding.on.name).toBe('101');
});

test("get_guest leads to the storage that stops the guest's writes, not to the guest's own lesser fault", async () => {
  const lab = labWithUnsafeCache();
  lab.pools[0].health = 'SUSPENDED';
  const [first] = await stepsWhenAskedAgain(lab, 'get_guest', { vmid: 100 });
  expect(first).toBe('list_node_disks node=pve1');
});

test.each(['check_health', 'get_cluster_overview'])(
  "%s leads to a full storage before it mentions a node's late statistics",
  async (tool) => {
    const lab = healthyLab();
    fill(lab, 'tank', 0.99);
    const { structured } = await lab.ask(tool, {}, { form: 'structured' });
    lab.responses['/nodes/{node}/status'] = { uptime: 20 * DAY + 200 };
    const { next } = (await lab.ask(tool, {}, { form: 'structured' })).structured;
    expect([next[0], next.length]).toEqual([structured.next[0], structured.next.length + 1]);
  },
);

test("a backup server's briefing has a step for a degraded pool, before that of a datastore that is filling up", async () => {
  const harness = await openHarness({ demo: await createLocalCluster({ guests: 2 }), backupServer: {} });
  onTestFinished(() => harness.close());
  const { datastores, zfsPools } = harness.backupServer().world;
  for (const store of datastores) store.used = 0.91 * store.total;
  for (const pool of zfsPools) pool.health = 'DEGRADED';
  const { structured } = await harness.call('get_backup_server', {}, { form: 'structured' });
  const [worst] = structured.findings;
  expect(structured.next).toEqual([
    expect.stringMatching(`^check_health check=${worst.id} `),
    expect.stringMatching(/^get_backup_server datastore=/),
  ]);
});

test("a backup server's briefing adds no step where none would come first", async () => {
  const harness = await openHarness({ demo: await createLocalCluster({ guests: 2 }), backupServer: {} });
  onTestFinished(() => harness.close());
  for (const pool of harness.backupServer().world.zfsPools) pool.health = 'DEGRADED';
  const { structured } = await harness.call('get_backup_server', {}, { form: 'structured' });
  expect([structured.findings[0].id, String(structured.next)]).toEqual([
    expect.stringMatching(/H01/),
    expect.not.stringContaining('check='),
  ]);
});
