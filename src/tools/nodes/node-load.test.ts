import { expect, test } from 'vitest';
import { guest, node } from '../../../test/support/health-facts.ts';
import { cpuLoad, diskLoad, isBusy } from './node-load.ts';
import { recentUse } from './read-disk-use.ts';

test('only a busy guest is named beside IO delay, and nothing is said of guests that were not measured', () => {
  const guests = [guest(140, { node: 'a' }), guest(141, { node: 'a' })];
  const named = (...rates: number[]) => {
    const diskUse = new Map(rates.map((disk, at) => [140 + at, { disk, network: 0 }]));
    return diskLoad(0.5, guests, diskUse).guests?.map((text) => text.split(' ')[0]);
  };
  expect([named(300, 9_000_000), named(300, 400), named()]).toEqual([['141'], ['none'], undefined]);
});

test("a guest's traffic is named beside IO delay only if it is large, and more than the guests' disks account for", () => {
  const isNamed = (disk: number, network: number) =>
    diskLoad(0.5, [guest(140, { node: 'a' })], new Map([[140, { disk, network }]])).guests?.some((text) =>
      text.includes('network'),
    );
  expect([isNamed(4e5, 9e7), isNamed(8e7, 9e7), isNamed(300, 9e5)]).toEqual([true, false, false]);
});

test('heavy traffic hides no guest that is busy on its disks', () => {
  const diskUse = new Map([
    [140, { disk: 0, network: 9e7 }],
    [141, { disk: 1e7, network: 0 }],
  ]);
  const load = diskLoad(0.5, [guest(140, { node: 'a' }), guest(141, { node: 'a' })], diskUse);
  expect(load.guests?.map((text) => text.split(' ')[0])).toEqual(['141', '140']);
});

test("what a router passes on doesn't count as its traffic", () => {
  const traffic = (netin: number, netout: number) =>
    recentUse([{ time: 0, values: new Map(Object.entries({ diskread: 0, netin, netout })) }]).network;
  expect([traffic(5e7, 5e7), traffic(0, 5e7), traffic(5e7, 0)]).toEqual([0, 5e7, 5e7]);
});

test('a node is busy from half of its CPUs, or from a fifth after a lasting rise', () => {
  const at = (cpu: number, hasRisen: boolean) => isBusy(node('a', { cpu }), hasRisen);
  expect([at(0.6, false), at(0.3, true), at(0.3, false), at(0.05, true)]).toEqual([true, true, false, false]);
});

test('a busy node names the guests that use its CPUs, and says so if they account for little', () => {
  const loadOf = (...uses: number[]) => {
    const guests = uses.map((use, at) => guest(140 + at, { node: 'a', cpu: use / 10, maxCpu: 10 }));
    const { what, guests: named } = cpuLoad(node('a', { cpu: 0.6, maxCpu: 10 }), guests);
    return [named?.map((text) => text.split(' ')[0]), what.includes('not by the guests')];
  };
  expect(loadOf(0.2, 5)).toEqual([['141'], false]);
  expect(loadOf(2)).toEqual([['140'], true]);
});
