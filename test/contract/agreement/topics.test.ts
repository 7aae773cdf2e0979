/** `area=` must show every alarm about its topic, wherever the check is filed. A check's title says which topics it may concern. */
import { expect, test } from 'vitest';
import { healthChecks } from '../../../src/health/all-checks.ts';
import { runsForTopics } from '../../../src/health/run/topics.ts';

const WORDS = {
  backups: /backup|datastore|restore/i,
  ceph: /ceph|OSD/i,
  certificates: /certificate/i,
  cluster: /quorum|corosync|cluster|votes?\b|QDevice/i,
  disks: /\bdisks?\b|OSD|ZFS|thin pool|SMART|volume group|file system/i,
  firewall: /firewall/i,
  ha: /\bHA\b|[Ff]enc/,
  network: /network|bridge|VLAN|VNet|\bbond|\blink\b|address|gateway|MTU|name server|\bNIC\b/i,
  notifications: /notification|\bmail/i,
  replication: /replica/i,
  storage: /storage|datastore|\bdisks?\b|OSD|\bpool\b|file system/i,
  tasks: /\btasks?\b/i,
  updates: /update|upgrade|repositor|subscription|version|release|kernel/i,
  versions: /version|release|kernel|upgrade/i,
  access: /token|permission|administrator|second factor/i,
};

/** The alarms that share only a word with a topic. */
const OF_GUESTS_SETTINGS = ['PVE-G18', 'PVE-G27', 'PVE-B13', 'PVE-B16'];
const OFF_TOPIC = {
  backups: ['PVE-M07'], // The backups are made all the same.
  cluster: ['PVE-H12', 'PVE-E05'], // HA's need of votes, and Ceph's own quorum.
  // These are about guests' volumes, not about drives.
  disks: [...OF_GUESTS_SETTINGS, 'PVE-S07', 'PVE-S11', 'PVE-G24', 'PVE-G29', 'PVE-G32'],
  network: ['PVE-F04', 'PVE-F05'], // The firewall is a topic of its own.
  // These are about backups. If they make a storage unavailable or full, that has its own alarm.
  storage: [...OF_GUESTS_SETTINGS, 'PVE-B04', 'PBS-D01', 'PBS-D04'],
};

test.each(Object.entries(WORDS))('area=%s runs every check that can alarm about it', (topic, words) => {
  const related = healthChecks.filter(({ severity, what }) => severity !== 'info' && words.test(what));
  const leftOut = related.filter((check) => !runsForTopics(check, [topic], 100)).map(({ id }) => id);
  expect(related).not.toEqual([]);
  expect(leftOut.sort()).toEqual((OFF_TOPIC[topic] ?? []).toSorted());
});
