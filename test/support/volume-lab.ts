/** A cluster of two nodes whose storages hold given volumes, with a token that lists them all. */

import { HomeLab } from './home-lab.ts';
import { GIB } from './small-cluster.ts';

const KINDS = 'images,rootdir,iso,vztmpl,import,snippets,backup';
const SPACE = { total: 900 * GIB, used: 90 * GIB };

export class VolumeLab extends HomeLab {
  /** The rows of the storages' lists. One with a `node` is only on that node. */
  volumes = [];

  constructor() {
    super();
    this.nodes = ['pve1', 'pve2'];
    this.jobs = [];
    this.privileges.push('Datastore.Allocate', 'VM.Config.Disk');
    this.storages = [
      { storage: 'local', type: 'dir', path: '/var/lib/vz', content: KINDS, ...SPACE },
      { storage: 'tank', type: 'zfspool', pool: 'tank', content: 'images,rootdir', ...SPACE },
      { storage: 'nas', type: 'nfs', server: 'nas', export: '/pve', path: '/mnt/pve/nas', shared: 1, content: KINDS, ...SPACE },
    ];
    Object.assign(this.responses, {
      '/nodes/{node}/storage/{storage}/content': ({ path, node: asked }) =>
        this.volumes.filter(({ volid, node = asked }) => node === asked && path.includes(`/storage/${volid.split(':')[0]}/`)),
    });
    for (const type of ['qemu', 'lxc']) this.serveGuests(`/nodes/{node}/${type}/{vmid}`);
  }

  serveGuests(guestPath: string) {
    Object.assign(this.responses, {
      // As in the real API, the configuration has the pending values.
      [`${guestPath}/config`]: (job) => {
        const { config, pending, snapshots } = this.guestOf(job);
        return job.query.snapshot === undefined ? { ...config, ...pending } : snapshots[job.query.snapshot];
      },
      [`${guestPath}/pending`]: (job) => {
        const { config, pending = {} } = this.guestOf(job);
        const changeOf = (key) => (pending[key] === null ? { delete: 1 } : { pending: pending[key] });
        const { lxc: _rawLines, ...settings } = { ...config, ...pending };
        return Object.keys(settings).map((key) => ({ key, value: config[key], ...changeOf(key) }));
      },
      [`${guestPath}/snapshot`]: (job) => Object.keys(this.guestOf(job).snapshots ?? {}).map((name) => ({ name })),
    });
  }

  /** Adds a volume of 1 GiB on pve1, or on the shared storage. Its kind and VMID follow from its id. */
  addVolume(volid: string, own = {}) {
    const content = /:(iso|vztmpl|import|snippets|backup)\//.exec(volid)?.[1] ?? 'images';
    const vmid = Number([...volid.matchAll(/(?:vm|base|qemu)-(\d+)-/g)].at(-1)?.[1]) || undefined;
    this.volumes.push({ volid, content, vmid, size: GIB, node: volid.startsWith('nas') ? undefined : 'pve1', ...own });
  }

  async list(args = {}) {
    return (await this.ask('list_storage_content', args, { form: 'structured', maxChars: 40_000 })).structured;
  }
}
