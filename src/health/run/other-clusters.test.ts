import { expect, test } from 'vitest';
import { separateOtherClusters } from './other-clusters.ts';

test("another cluster's finding is neither the cause of an own one, nor among those that this cluster has accepted", () => {
  const others = { finding: { clusterShare: 'of other clusters' }, causes: [] };
  const { findings, accepted } = separateOtherClusters({
    findings: [others, { finding: {}, causes: [others] }],
    accepted: [others],
  });
  expect([findings, accepted]).toEqual([[{ finding: {}, causes: [] }], []]);
});
