/** Plays random mornings of clusters that share a backup server, and checks who is told of which of its alarms. */

import fc from 'fast-check';
import { expect } from 'vitest';
import { BAD_NEWS } from '../../../src/report/compare/classify-changes.ts';
import { createProvider, VMIDS } from '../../support/provider.ts';

const NAMES = ['north', 'south', 'west'];
const PLACES = ['main/a', 'main/a', 'main/b', 'second/a', undefined];
const SYNCED = 'main/a';
const COPY = 'offsite/a';

const cluster = fc.record({ place: fc.constantFrom(...PLACES), guests: fc.subarray(VMIDS, { minLength: 1 }) });
const morning = fc.record({
  switched: fc.array(fc.nat(99), { maxLength: 3 }),
  off: fc.option(fc.nat(2), { freq: 2, nil: undefined }),
});

export function playSharedMornings(seed, numRuns) {
  const layouts = fc.array(cluster, { minLength: 2, maxLength: 3 });
  const property = fc.asyncProperty(layouts, fc.array(morning, { minLength: 6, maxLength: 6 }), play);
  return fc.assert(property, { seed, numRuns, endOnFailure: true, unbiased: true });
}

/** Lists what can go wrong, each with the clusters that it `concerns`. This states the rules without the product's code. */
function listFaults(provider, layout) {
  const clusters = Object.entries(layout);
  const namesOf = (...candidates) => (candidates.find(({ length }) => length > 0) ?? clusters).map(([name]) => name);
  const writersOf = (place) => clusters.filter(([, each]) => each.place === (place === COPY ? SYNCED : place));

  const damage = (place, name, concerns) => ({
    key: `PBS-V01 pbs ${place} ${name}`,
    concerns,
    set: (isOn) => provider.setDamage(provider.group(place, name), isOn),
  });
  const groupFaults = ['main/a', 'main/b', 'second/a', COPY].flatMap((place) =>
    VMIDS.filter((vmid) => provider.hasGroup(place, `vm/${vmid}`)).map((vmid) => {
      const withGuest = writersOf(place).filter(([, { guests }]) => guests.includes(vmid));
      return damage(place, `vm/${vmid}`, namesOf(withGuest, writersOf(place)));
    }),
  );
  const spaceFaults = Object.entries({ main: ['main/a', 'main/b'], second: ['second/a'], offsite: [COPY] }).map(
    ([datastore, places]) => ({
      key: `PBS-D03 pbs ${datastore}`,
      concerns: namesOf(places.flatMap(writersOf)),
      set: (isOn) => provider.setFull(datastore, isOn),
    }),
  );
  return [...groupFaults, ...spaceFaults, damage('main/a', 'host/laptop', namesOf())];
}

async function play(clusters, mornings) {
  const layout = Object.fromEntries(clusters.map((each, index) => [NAMES[index], each]));
  const names = Object.keys(layout);
  const provider = await createProvider(layout);
  provider.group('main/a', 'host/laptop', 'laptop@pbs');
  // Its guest may be in no cluster.
  provider.group('main/a', 'vm/102');
  provider.addSync(SYNCED);
  const faults = listFaults(provider, layout);
  const open = new Set();
  // What each cluster's owner takes to be open.
  const told = new Map(names.map((name) => [name, new Set()]));
  for (const name of names) await provider.report(name);

  for (const [day, { switched, off }] of mornings.entries()) {
    for (const fault of switched.map((number) => faults[number % faults.length])) {
      if (!open.delete(fault)) open.add(fault);
      fault.set(open.has(fault));
    }
    for (const [index, name] of names.entries()) provider.clusters[name].isOff = index === off;
    const doAllRespond = names[off] === undefined;

    for (const name of names.filter((each) => !provider.clusters[each].isOff)) {
      const report = await provider.report(name);
      const sent = report.isNews ? report.comparison.changes : [];
      for (const fault of faults) {
        const kinds = sent.filter(({ finding }) => `${finding.check} ${finding.on}` === fault.key).map(({ kind }) => kind);
        const isAnnounced = kinds.some((kind) => BAD_NEWS.includes(kind));
        const isEnded = kinds.includes('resolved') || kinds.includes('no_longer_listed');
        const wasTold = told.get(name).has(fault);
        const where = `day ${day}, ${name}, ${fault.key}`;

        const isDue = open.has(fault) && !wasTold;
        const isOwn = fault.concerns.includes(name);
        // While a cluster is off, another may announce what could be its own.
        if (isOwn || doAllRespond || !isDue) expect(isAnnounced, `announced: ${where}`).toBe(isDue && isOwn);
        expect(isEnded, `ended: ${where}`).toBe(wasTold && !open.has(fault));
        if (isAnnounced) told.get(name).add(fault);
        if (isEnded) told.get(name).delete(fault);
      }
    }
  }
}
