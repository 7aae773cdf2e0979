/**
 * Measures the CPU time of one call on nodes with many VLANs, or on a cluster with many ACL entries. growth-rows.mjs runs this
 * script with the kind, the number, the tool and its arguments, and reads the milliseconds that it prints.
 */
import { HomeLab } from '../../test/support/home-lab.ts';

const [, , kind = '', count = '', tool = '', args = '{}'] = process.argv;

const range = (count) => Array.from({ length: count }, (_, index) => index + 2);

/** Adds a VLAN interface and a bridge for each customer. They are on eno2, which can be lost, or about to get its pinned name. */
function addVlans(lab, count, { isRenamePending, isNicLost }) {
  const nic = isRenamePending ? 'nic1' : 'eno2';
  const state = isRenamePending || isNicLost ? {} : { active: 1, exists: 1 };
  lab.interfaces = [
    { iface: 'eno2', type: 'eth', ...(isNicLost ? {} : { active: 1, exists: 1 }) },
    ...(isRenamePending ? [{ iface: nic, type: 'eth' }] : []),
    ...range(count).flatMap((id) => [
      { iface: `${nic}.${id}`, type: 'vlan', autostart: 1, 'vlan-id': `${id}`, 'vlan-raw-device': nic, ...state },
      { iface: `vmbr${id}`, type: 'bridge', active: 1, autostart: 1, bridge_ports: `${nic}.${id}` },
    ]),
  ];
  if (!isRenamePending) return;
  const renamed = (line) => [`-${line}`, `+${line.replace('eno2', nic)}`];
  const stanzas = range(count).flatMap((id) => [
    ...[`auto eno2.${id}`, `iface eno2.${id} inet manual`].flatMap(renamed),
    ...[` auto vmbr${id}`, ` iface vmbr${id} inet manual`, ...renamed(`\tbridge-ports eno2.${id}`)],
  ]);
  lab.networkChanges = ['@@ -1 +1 @@', ...renamed('iface eno2 inet manual'), ...stanzas].join('\n');
}

/** Adds four ACL entries for each customer: two for the user, and one each for the user's token and group. */
function addCustomers(lab, entryCount) {
  const customers = range(entryCount / 4).map((id) => ({ id, user: `c${id}@pve`, group: `team${id}` }));
  const entry = (path, type, ugid, roleid) => ({ path, type, ugid, roleid, propagate: 1 });
  lab.privileges.push('User.Modify', 'Permissions.Modify');
  Object.assign(lab.responses, {
    '/access/roles': [
      { roleid: 'Reader', privs: lab.privileges.join() },
      { roleid: 'Customer', privs: 'VM.Audit,VM.Console,VM.PowerMgmt,Datastore.AllocateSpace' },
    ],
    '/access/domains': [{ realm: 'pve', type: 'pve' }],
    '/access/groups': customers.map(({ user, group }) => ({ groupid: group, users: user })),
    '/access/users': [
      { userid: 'mcp@pve', enable: 1, tokens: [{ tokenid: 'test', privsep: 0 }] },
      ...customers.map(({ user, group }) => ({
        userid: user,
        enable: 1,
        groups: group,
        tokens: [{ tokenid: 'api', privsep: 1 }],
      })),
    ],
    '/access/tfa': customers.map(({ user }) => ({ userid: user, entries: [{ id: 'phone', type: 'totp', enable: 1 }] })),
    '/access/acl': [
      entry('/', 'user', 'mcp@pve', 'Reader'),
      ...customers.flatMap(({ id, user, group }) => [
        entry(`/vms/${100 + id}`, 'user', user, 'Customer'),
        entry(`/vms/${100 + id}`, 'token', `${user}!api`, 'Customer'),
        entry('/storage/tank', 'user', user, 'Customer'),
        entry(`/pool/${group}`, 'group', group, 'Customer'),
      ]),
    ],
  });
}

async function cpuMsWith(size) {
  const lab = new HomeLab();
  lab.nodes = ['pve1', 'pve2', 'pve3'];
  for (let vmid = 100; vmid < 120; vmid += 1) lab.addGuest(vmid);
  if (kind === 'acl') addCustomers(lab, size);
  else addVlans(lab, size, { isRenamePending: kind === 'pending', isNicLost: kind === 'lost' });
  const before = process.cpuUsage();
  const { isError, text } = await lab.ask(tool, JSON.parse(args));
  const { user, system } = process.cpuUsage(before);
  if (isError) throw new Error(text);
  return (user + system) / 1000;
}

// A small call first, so that loading and compiling don't count. They would hide the growth.
await cpuMsWith(40);
process.stdout.write(String(await cpuMsWith(Number(count))));
