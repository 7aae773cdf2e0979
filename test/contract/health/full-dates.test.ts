/** Whatever fills up steadily says when it will be full. */
import { expect, test } from 'vitest';
import { ApiError } from '../../../src/api/errors.ts';
import { readHealthFacts } from '../../../src/health/engine/read-facts.ts';
import type { Guest } from '../../../src/pve/inventory/inventory.ts';
import type { Storage } from '../../../src/pve/storage/read-storage.ts';
import { forecast } from '../../../src/util/forecast/forecast.ts';
import { isoDay } from '../../../src/util/time/typed-times.ts';
import { findingsOf } from '../../support/findings-of.ts';
import { DAY, GIB, guest, NOW, node, scopeOf, storage } from '../../support/health-facts.ts';
import { stubCall } from '../../support/stub-call.ts';
import { CASES } from './all-cases.ts';

/** A month in which 1 GiB a day was added, up to 91 GiB. */
const MONTH = Array.from({ length: 30 }, (_, day) => ({ time: NOW - (29 - day) * DAY, used: (62 + day) * GIB }));
const IN_NINE_DAYS = isoDay((NOW + 9 * DAY) * 1000);

function datesIn(findings: readonly { readonly evidence: string }[]): readonly (string | undefined)[] {
  return findings.map(({ evidence }) => /\d{4}-\d\d-\d\d/.exec(evidence)?.[0]);
}

function filling(part: Partial<Storage>) {
  const own = storage('s', { shared: false, nodes: ['n1'], used: 91 * GIB, total: 100 * GIB, ...part });
  return [{ storage: own, free: 9 * GIB, forecast: forecast(MONTH, 100 * GIB, 9 * GIB) }];
}

test('a storage has its date', () => {
  const fillings = filling({});
  const given = { storages: fillings.map((each) => each.storage), nodes: [node('n1')], fillings };
  expect(datesIn(findingsOf('S03', given))).toEqual([IN_NINE_DAYS]);
});

test.each([
  ['D04', { plugin: 'zfspool', place: 'tank/data' }, [IN_NINE_DAYS]],
  ['D04', { plugin: 'zfspool', place: 'other' }, [undefined]],
  ['D04', { plugin: 'zfspool', place: 'tank', nodes: ['n2'] }, [undefined]],
  ['E07', { plugin: 'rbd', place: 'ssd' }, [undefined, IN_NINE_DAYS]],
  ['N02', { plugin: 'dir', place: '/var/lib/vz', used: 86 * GIB }, [IN_NINE_DAYS, undefined]],
])('%s takes its date from a storage only if that lies on it: %j', (id, part, dates) => {
  expect(datesIn(findingsOf(id, { ...CASES[`PVE-${id}`]?.fires, storageOutlooks: filling(part) }))).toEqual(dates);
});

function container(vmid: number, used: number): Guest {
  return guest(vmid, { type: 'lxc', node: 'n1', disk: used * GIB, maxDisk: 100 * GIB });
}

async function readOutlooks(guests: readonly Guest[], history: unknown) {
  const asked: unknown[] = [];
  const call = stubCall((path, { vmid }) => {
    if (path.endsWith('/rrddata')) asked.push(vmid);
    return history;
  });
  const { base, ...scope } = scopeOf(['n1']);
  const inventory = { ...base.inventory, guests };
  const { facts } = await readHealthFacts(call, new Set(['containerOutlooks']), { ...scope, base: { ...base, inventory } });
  return { asked: asked.filter((vmid) => vmid !== undefined), ...facts.containerOutlooks };
}

test("a container's date comes from its history, which is read only if it is nearly full", async () => {
  const guestStates = [container(200, 91), container(201, 80), container(202, 100)];
  const history = MONTH.map(({ time, used }) => ({ time, disk: used }));
  const { asked, data } = await readOutlooks(guestStates, history);
  expect(asked).toEqual([202, 200]);
  expect(datesIn(findingsOf('G03', { guestStates, containerOutlooks: data }))).toEqual([IN_NINE_DAYS, undefined]);
});

test('only five histories are read, and one that fails puts no finding in doubt', async () => {
  const many = [91, 92, 93, 94, 95, 96].map((used) => container(used + 100, used));
  const { asked, factGaps } = await readOutlooks(many, new ApiError('not-found', 'no history'));
  expect([asked, factGaps]).toEqual([[196, 195, 194, 193, 192], []]);
});
