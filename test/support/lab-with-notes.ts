/** A home lab with a password in each kind of notes, and wherever a log repeats them. No pattern finds these passwords. */
import { DAY, HomeLab, NOW } from './home-lab.ts';

export const PASSWORDS = {
  vm: 'walrus',
  container: 'pelican',
  pending: 'gherkin',
  snapshot: 'narwhal',
  containerSnapshot: 'tamarind',
  command: 'dulcimer',
  node: 'marmoset',
  datacenter: 'quokka',
  clusterLog: 'tapioca',
  journal: 'zeppelin',
  journalBelow: 'ocarina',
  task: 'bassoon',
  taskBelow: 'capybara',
};

export const passwordsIn = (text: string) => Object.keys(PASSWORDS).filter((place) => text.includes(PASSWORDS[place]));

const notesWith = (password: string) => `Nextcloud for accounting\nthe way in is ${password}\n`;
const change = (password: string) => `update VM 100: -cores 2 -description the way in is ${password}`;
/** Longer than the end of a log that answers read first. */
const MANY_LINES = Array.from({ length: 300 }, () => `and then ${PASSWORDS.taskBelow} failed`);

/** @param isStructured whether the node gives its journal as entries, or else as lines of text */
export function labWithNotes(isStructured = false) {
  const lab = new HomeLab();
  lab.privileges.push('Sys.Syslog');
  lab.addGuest(100, { config: { description: notesWith(PASSWORDS.vm), parent: 'old' } });
  lab.addGuest(101, { type: 'lxc' });
  lab.addGuest(102);
  lab.addTask('qmconfig', 100, 600, 'no such volume');

  const time = NOW - 600;
  const log = [change(PASSWORDS.task), ...MANY_LINES, 'TASK ERROR: no such volume'].map((t, at) => ({ n: at + 1, t }));
  const cursor = `s=1;i=1;b=1;m=1;t=${(time * 1e6).toString(16)};x=1`;
  const messages = [`<root@pam> ${change(PASSWORDS.journal)}\nerror: or ${PASSWORDS.journalBelow}`, 'worker 7 failed to start'];
  messages.unshift(`ann : COMMAND=/usr/sbin/qm snapshot 100 old --description the way in is ${PASSWORDS.command}`);
  const journal = isStructured
    ? [
        { ty: 'cursor', c: cursor },
        ...messages.map((msg) => ({ t: time * 1e6, id: 'pvedaemon', pid: 9, p: 3, msg })),
        { ty: 'cursor', c: cursor },
      ]
    : [cursor, ...messages.flatMap((msg) => `Nov 30 11:50:00 pve1 pvedaemon[9]: ${msg}`.split('\n')), cursor];
  const logged = { node: 'pve1', time, pri: 3, tag: 'pvedaemon', pid: 9, user: 'root@pam' };
  const snapshot = (password: string) => ({ name: 'old', snaptime: NOW - 400 * DAY, description: notesWith(password) });
  const ofSnapshot = ({ query }, password: string) => query.snapshot && snapshot(password);
  lab.responses = {
    '/nodes/{node}/qemu/{vmid}/snapshot': ({ path }) => (path.includes('/100/') ? [snapshot(PASSWORDS.snapshot)] : []),
    '/nodes/{node}/lxc/{vmid}/snapshot': [snapshot(PASSWORDS.containerSnapshot)],
    '/nodes/{node}/qemu/{vmid}/config': (job) => ({ ...lab.guestOf(job).config, ...ofSnapshot(job, PASSWORDS.snapshot) }),
    '/cluster/options': { keyboard: 'de', description: notesWith(PASSWORDS.datacenter) },
    '/nodes/{node}/config': { description: notesWith(PASSWORDS.node) },
    '/nodes/{node}/lxc/{vmid}/config': ({ query }) => ({
      ...lab.guests[1].config,
      description: notesWith(query.current ? PASSWORDS.container : PASSWORDS.pending),
      ...ofSnapshot({ query }, PASSWORDS.containerSnapshot),
    }),
    '/nodes/{node}/lxc/{vmid}/pending': [
      { key: 'description', value: notesWith(PASSWORDS.container), pending: notesWith(PASSWORDS.pending) },
    ],
    '/cluster/log': [`${change('below')}\n${PASSWORDS.clusterLog}`, 'job errors'].map((msg, uid) => ({ ...logged, uid, msg })),
    '/nodes/{node}/journal': journal,
    '/nodes/{node}/tasks/{upid}/status': { ...lab.tasks[0], status: 'stopped', exitstatus: 'no such volume' },
    '/nodes/{node}/tasks/{upid}/log': log,
  };
  return lab;
}
