/** The pages say what their answers know, and claim no more. */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { callForViewData } from '../../../src/server/serve-view.ts';
import { type Child, toText } from '../../../src/view/tree.ts';
import { askAndDraw, lineOf, linksIn, partNamed, visible } from '../../support/drawn.ts';
import { type Harness, openHarness } from '../../support/harness.ts';

/** Draws a page with the answers of these tools, or of all. */
function pageOf({ runtime }: Harness, route: string, ...tools: readonly string[]): Promise<Child> {
  return askAndDraw(route, async (question) =>
    tools.length === 0 || tools.includes(question.tool) ? (await callForViewData(runtime, question, {})).reply : undefined,
  );
}

async function openCompany(fault?: Parameters<Harness['demo']['faults']['add']>[0]): Promise<Harness> {
  const harness = await openHarness({ company: true, systemLog: true, backupServer: {} });
  onTestFinished(() => harness.close());
  if (fault !== undefined) harness.demo.faults.add(fault);
  return harness;
}

describe("the company's cluster", () => {
  let company: Harness;
  beforeAll(async () => {
    company = await openHarness({ company: true, systemLog: true, backupServer: {} });
  });
  afterAll(() => company.close());

  test.each([
    ['100/day', 'Tasks none are listed'],
    ['104/week', 'Tasks 1 of 1 listed failed'],
  ])("the metrics of guest %s claim nothing about backups that aren't listed", async (route, words) => {
    const page = toText(await pageOf(company, `metrics/guest/${route}`));
    expect(page.slice(-300)).toMatch(new RegExp(`${words}.*listed only if it failed`));
  });

  test('a search for an address has no gap', async () => {
    const { reply } = await callForViewData(company.runtime, { tool: 'search_inventory', args: { query: '10.20.0.102' } }, {});
    expect(reply).toMatchObject({ answer: { problems: [] } });
  });

  test('each page says whether its time is when the failed backup began or ended', async () => {
    expect(toText(await pageOf(company, 'incidents/day'))).toMatch(/began 30 Nov, \d\d:00 .*, ended \d\d:10/);
    expect(toText(partNamed(await pageOf(company, '', 'list_recent_tasks'), 'Tasks'))).toMatch(/began \d+ h ago/);
    const strip = visible(await pageOf(company, 'metrics/node/pve3'), 'div').findLast(({ attributes }) => attributes['role']);
    expect(strip?.attributes['data-readouts']).toMatch(/:00 UTC\S* · Backup began \(failed\)/);
  });

  test('the overview names a datastore, a related finding and a call once each', async () => {
    const overview = await pageOf(company, '', 'check_health', 'check_capacity');
    const storages = visible(partNamed(overview, 'Storage'), 'th').map(toText);
    expect(storages.filter((label) => label.includes('main'))).toEqual(['pbs-main datastore main on pbs']);
    const related = visible(overview, 'p').filter(({ attributes }) => attributes['class'] === 'related');
    expect(toText(related).match(/Backup failed verification/g)).toHaveLength(1);
    expect(toText(overview)).toMatch(/next step: list_backup_server_tasks [^.]* shows what failed/);
  });

  test('an incident leads to the metrics of its own period', async () => {
    const incidents = visible(await pageOf(company, 'incidents/day'), 'details').map(({ children }) => children);
    expect(linksIn(incidents)).toContain('#metrics/node/pve3/day');
  });
});

test('the guests of an offline node have its finding, and the filter for critical ones lists them', async () => {
  const list = await pageOf(await openCompany('link-down'), 'guests?findings=critical', 'check_health', 'list_guests');
  expect(toText(lineOf(list, 103))).toContain('Node offline');
  expect(lineOf(list, 100)).toBeUndefined();
});

test('a headline that opens with an outage also names what to do first', async () => {
  const overview = await pageOf(await openCompany('metrics-missing'), '', 'check_health');
  expect(toText(visible(partNamed(overview, 'Do first'), 'b')[0])).toBe('Disk failing');
  expect(toText(visible(overview, 'h1'))).toMatch(/^pve2 .*Disk .* is failing\.$/);
});

test("a node's incidents that can't be read still name the node, and lead back", async () => {
  const page = await pageOf(await openCompany('token-revoked'), 'incidents/day/pve2');
  expect([toText(visible(page, 'p')[0]).includes('pve2'), linksIn(page)[0]]).toEqual([true, '#incidents/day']);
});

describe('the cluster with every fault', () => {
  let cluster: Harness;
  beforeAll(async () => {
    cluster = await openHarness({ role: 'logs', coarseHistory: false });
  });
  afterAll(() => cluster.close());

  test('an incident holds the lines that its first line only counts', async () => {
    const incidents = visible(await pageOf(cluster, 'incidents/week/pve2'), 'details');
    const incident = incidents.find((each) => toText(each).includes('out of memory'));
    const [, counted] = /with (\d+) more lines/.exec(toText(incident)) ?? [];
    const event = visible(incident?.children, 'li').find((each) => toText(each).includes(`with ${counted} more`));
    const quoted = visible(event, 'samp').filter(({ attributes }) => attributes['class'] === 'muted');
    expect(quoted.map(toText)).toEqual(Array.from({ length: Number(counted) }, () => expect.stringMatching(/^kernel: .*oom/)));
    expect(quoted).not.toEqual([]);
  });

  test.each([
    [111, "no known address (its agent responds, but its addresses couldn't be read)"],
    [124, 'it reports no address'],
  ])('the page of guest %i says why it has no address', async (vmid, words) => {
    expect(toText(visible(partNamed(await pageOf(cluster, `guest/${vmid}`, 'get_guest'), 'Network'), 'h2'))).toBe(words);
  });

  test("a stopped guest's empty chart says that it is stopped", async () => {
    expect(toText(visible(await pageOf(cluster, 'metrics/guest/105', 'get_metrics'), 'h1'))).toMatch(/^Nothing.* is stopped\.$/);
    expect(toText(partNamed(await pageOf(cluster, 'guest/105', 'get_guest', 'get_metrics'), 'Load'))).toContain('is stopped');
  });

  test("a gap's length is given as rough only where the history is coarse, and what ran meanwhile has labels", async () => {
    const [day, week] = await Promise.all(
      ['day', 'week'].map((frame) => pageOf(cluster, `metrics/node/pve2/${frame}`, 'get_metrics')),
    );
    expect(toText(day)).toMatch(/recorded for 4\d min Tasks/);
    expect(toText(week)).toMatch(/recorded for about [^,]+, measured in steps of 30 min/);
    expect(toText(week)).toMatch(/Tasks that ran at that time: none Guests whose load rose with it: none of the/);
  });
});
