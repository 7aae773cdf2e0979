/** What the page shows because a tool says so. */
import { expect, test } from 'vitest';
import { callForViewData } from '../../../src/server/serve-view.ts';
import { toText } from '../../../src/view/tree.ts';
import { askAndDraw, linksIn, visible } from '../../support/drawn.ts';
import { HOUR, HomeLab } from '../../support/home-lab.ts';

function pageOf(lab, route) {
  const { runtime } = lab.start();
  return askAndDraw(route, async (question) => (await callForViewData(runtime, question, {})).reply);
}

const guestsOn = (page) => linksIn(page).filter((link) => link.startsWith('#guest/'));

test.each([
  ['192.0.2.40/24', ['#guest/101']],
  ['inet 192.0.2.40 netmask 255.255.255.0', ['#guest/101']],
  ['2001:db8::40/64', ['#guest/101']],
  // No configuration has it, so the page goes on to ask the guests.
  ['192.0.2.77/24', []],
  ['192.0.2.0/24', ['#guest/100', '#guest/101']],
  ['192.0.2.4-192.0.2.50', ['#guest/100', '#guest/101']],
])('a search for %s finds %j', async (query, guests) => {
  const lab = new HomeLab();
  for (const [vmid, host] of [
    [100, 4],
    [101, 40],
  ])
    lab.addGuest(vmid, { config: { ipconfig0: `ip=192.0.2.${host}/24,ip6=2001:db8::${host}/64` } });
  expect(guestsOn(await pageOf(lab, `find/${encodeURIComponent(query)}`))).toEqual(guests);
});

test.each(['guests?name=buro', 'guests?name=BÜRO', 'find/buro', 'find/bu\u0308ro'])('%s finds büro-srv', async (route) => {
  const lab = new HomeLab();
  lab.addGuest(100, { row: { name: 'büro-srv' } });
  lab.addGuest(101, { row: { name: 'bureau' } });
  expect(guestsOn(await pageOf(lab, route))).toEqual(['#guest/100']);
});

test.each([
  ['running', 'year', true],
  ['running', 'hour', false],
  ['stopped', 'year', false],
])("a %s guest's empty history of a %s: may it be too new? %s", async (status, frame, isTooNew) => {
  const lab = new HomeLab();
  lab.addGuest(100, { status });
  lab.responses['/nodes/{node}/qemu/{vmid}/rrddata'] = [];
  const page = await pageOf(lab, `metrics/guest/100/${frame}`);
  expect(toText(visible(page, 'h1'))).toMatch(isTooNew ? /too new/ : /^Nothing was recorded/);
  expect(linksIn(page).filter((link) => link.endsWith('/hour'))).toHaveLength(isTooNew ? 2 : 1);
});

test('a template is called one', async () => {
  const lab = new HomeLab();
  lab.addGuest(100, { status: 'stopped', row: { template: 1 }, config: { template: 1 } });
  expect(toText(visible(await pageOf(lab, 'guest/100'), 'h1'))).toBe('g100 is a template.');
});

test("a backup that keeps failing says when its last run began and ended, since the incident's time is the end", async () => {
  const lab = new HomeLab();
  lab.addGuest(100);
  for (const hours of [10, 34, 58, 82, 106, 130]) {
    lab.addTask('vzdump', 100, hours * HOUR, 'job errors');
    lab.tasks.at(-1).endtime += 59 * 60;
  }
  expect(toText(await pageOf(lab, 'incidents'))).toMatch(/began 2026-11-30T02:00Z, ended 02:59/);
});
