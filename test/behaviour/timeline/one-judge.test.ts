/** A search counts only what it has searched, and a line has the same level in a search and in the timeline. */

import { expect, test } from 'vitest';
import { DAY, HOUR, HomeLab, NOW } from '../../support/home-lab.ts';
import { headlineOf } from '../../support/read-answer.ts';

/** Each line is `[age, program, priority, text]`, oldest first. */
function labThatLogged(...lines) {
  const lab = new HomeLab();
  lab.addGuest(101, { type: 'lxc' });
  lab.privileges.push('Sys.Syslog');
  const all = [[9 * DAY, 'kernel', 6, 'eno1: link is up'], ...lines];
  const entries = all.map(([age, id, p, msg]) => ({ t: 1e6 * (NOW - age), id, p, msg }));
  const cursor = ({ t }, index) => ({ ty: 'cursor', c: `s=1;i=${index};b=1;t=${t.toString(16)}` });
  lab.responses['/nodes/{node}/journal'] = [cursor(entries[0], 1), ...entries, cursor(entries.at(-1), entries.length)];
  return lab;
}

test.each([{}, { service: 'sshd' }])(
  "a search with %j doesn't count the lines that it can't read, and names their program",
  async (args) => {
    const login = (age) => [age, 'sshd-session', 6, 'Accepted publickey for root from 192.0.2.7 port 5022 ssh2'];
    const lab = labThatLogged([4 * HOUR, 'kernel', 6, 'vmbr0: port 2 entered forwarding state'], login(3 * HOUR), login(HOUR));
    const headline = headlineOf((await lab.ask('get_incident_timeline', { grep: 'Accepted', ...args })).text);
    expect(headline).toMatch(/^Found 0 of 1 journal line .* Not searched: 2 lines of sshd-session/);
  },
);

const KILL = [
  [5 * HOUR, 'kernel', 6, 'oom-kill:constraint=CONSTRAINT_MEMCG,oom_memcg=/lxc/101,task_memcg=/lxc/101/ns,task=db,pid=41'],
  [5 * HOUR, 'kernel', 3, 'Memory cgroup out of memory: Killed process 41 (db) total-vm:2137640kB'],
];
const DISK_ERROR = [2 * HOUR, 'kernel', 3, 'I/O error, dev sdb, sector 1234567 op 0x0:(READ) flags 0x0 phys_seg 1 prio class 0'];

test("severity=error keeps a kill at a container's limit, and a failing disk still leads", async () => {
  const args = { since: '12h', severity: 'error' };
  const { structured } = await labThatLogged(...KILL, DISK_ERROR).ask('get_incident_timeline', args, { form: 'structured' });
  expect(structured.events.map(({ severity, vmid }) => [severity, vmid])).toEqual([
    ['error', 101],
    ['error', undefined],
  ]);
  expect(structured.summary).toMatch(/^pve1 logged disk errors.*Found 2 errors in/s);
});
