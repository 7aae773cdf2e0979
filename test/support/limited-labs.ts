/** Takes privileges from a home lab's token. As on a real node, lists are then filtered, and other requests refused. */
import { HomeLab } from './home-lab.ts';
import type { Job } from './node-workers.ts';

const REFUSED = { status: 403, reason: 'Permission check failed (/, Sys.Audit)' };
const OPEN_TO_ALL =
  /^\/(?:version|storage|pools|access\/(?:permissions|roles|acl)|cluster\/(?:resources|tasks)|nodes\/\{node\}\/(?:version|network|certificates\/info|subscription|storage|tasks))$/;

/** Gives the token PVEAuditor only on these ACL paths. It sees the guests whose own path is among them. */
export function limitTo(lab: HomeLab, paths: readonly string[]): HomeLab {
  // No privilege propagates on a pool's members.
  const roleAt = (path: string) => Object.fromEntries(lab.privileges.map((name) => [name, Number(!path.startsWith('/vms/'))]));
  const permissionsAt = (listed: readonly string[]) =>
    Object.fromEntries(listed.map((path) => [path, paths.includes(path) ? roleAt(path) : {}]));
  lab.responses['/access/permissions'] = ({ query }: Job) => permissionsAt(query.path === undefined ? paths : [query.path]);
  lab.responses['/access/acl'] = [];
  lab.guests = lab.guests.filter(({ vmid }) => paths.includes(`/vms/${vmid}`));
  lab.storages = lab.storages.filter(({ storage }) => paths.includes(`/storage/${storage}`));
  lab.fails = (job) => (OPEN_TO_ALL.test(job.template) || lab.guestOf(job) !== undefined ? undefined : REFUSED);
  return lab;
}

/** A healthy lab whose VMs 100 and 101 are in the pool `shop`, while 102 is in none. */
export function labWithPool(): HomeLab {
  const lab = new HomeLab();
  for (const vmid of [100, 101]) lab.addGuest(vmid, { row: { pool: 'shop' } });
  lab.addGuest(102);
  lab.responses['/cluster/backup/{id}/included_volumes'] = { children: [] };
  return lab;
}

export const POOL_PATHS = ['/pool/shop', '/vms/100', '/vms/101'];

/** Makes the requests to these paths of the allow-list fail. */
export function failReads(lab: HomeLab, pattern: RegExp): HomeLab {
  lab.fails = ({ template }) => (pattern.test(template) ? { status: 500, reason: 'it broke' } : undefined);
  return lab;
}
