import { expect, test } from 'vitest';
import { createAlarmLookup } from './alarms.ts';
import { nodesPart } from './capacity-parts.ts';
import { toHtml } from './tree.ts';

test.each([
  [{}, '1 of 1 online', 'enough memory elsewhere'],
  [{ quorum_if_node_fails: ['lost'] }, '1 of 1 online; if one fails, quorum can be lost', 'quorum is lost'],
  [{ ceph_if_node_fails: ['may stop'] }, '1 of 1 online; if one fails, Ceph can stop', 'Ceph may stop'],
])('room for the guests is not the verdict if a failure stops more: %j', (columns, heading, cell) => {
  const nodes = { node: ['pve1'], status: ['online'], if_node_fails: ['fits'], ...columns };
  const html = toHtml(nodesPart({ cluster: '', card: false, live: false }, { answer: { nodes } }, createAlarmLookup(undefined)));
  expect(html).toContain(`<h2>${heading}</h2>`);
  expect(html).toContain(`>${cell}</td>`);
});
