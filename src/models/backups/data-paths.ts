/** Directories that are known to hold what can't be made again. A path may only ever raise a grade. */

import type { GuestDisk } from '../../pve/guests/guest-disks.ts';
import type { FileSystem } from '../../pve/guests/read-agent.ts';
import type { GuestConfig } from '../../pve/guests/read-guest-config.ts';

/** Where packages, images and administrators put a service's own directory. */
const PARENTS = ['', '/var/lib', '/var/opt', '/var/db', '/usr/local', '/srv', '/opt', '/data', '/mnt', '/bitnami'];

const DATABASES = `
  postgres postgresql pgsql pgdata timescaledb mysql mariadb percona mssql oradata firebird db database databases
  mongo mongodb couchdb couchbase cassandra scylla cockroach neo4j redis valkey etcd ldap openldap
  influxdb influxdb2 clickhouse elasticsearch opensearch`;

const SERVICES = 'home www html mail vmail git gitea forgejo gitlab nextcloud vaultwarden paperless docker/volumes';

const DATABASE_DIR = `${anyOf(wordsOf(DATABASES))}(?:[_-]data|[_-]?\\d+)?(?:/|$)`;
/** Such a directory holds what can be made again from a database. */
const DERIVED_DATA_DIR = anyOf(wordsOf('backup dump export log cache tmp temp'));
/** Applications keep their database in a directory of their own, as in `/opt/wiki/postgres`. */
const APPLICATION_DIR = `/(?:srv|opt|data|mnt|docker|home)(?:/(?!(?:[^/]*[_-])?${DERIVED_DATA_DIR}s?/)[^/]+){1,3}`;
const DATABASE_PATH = new RegExp(`^${anyOf([...PARENTS, '/docker', APPLICATION_DIR])}/${DATABASE_DIR}`, 'i');
/** Not the directories below it, which may hold only downloads or thumbnails. */
const SERVICE_PATH = new RegExp(
  `^${anyOf([...PARENTS, '/var', '/var/spool', '/var/www'])}/${anyOf(wordsOf(SERVICES))}(?:[/_-]data)?/?$`,
  'i',
);
/** These hold the directories of all services. */
const ALL_SERVICES = /^\/var(?:\/lib)?\/?$/;

/** A file system has at least this share of its disk's size. The rest is metadata and reserve. */
const MIN_USABLE_FRACTION = 0.85;

function wordsOf(text: string): readonly string[] {
  return text.trim().split(/\s+/);
}

function anyOf(words: readonly string[]): string {
  return `(?:${words.join('|')})`;
}

/**
 * The well-known data directory that a volume holds, if any. Of a bind mount, only a database counts: other directories of the node
 * are shared on purpose all the time.
 *
 * @param fileSystems the file systems that a VM's agent reports
 */
export function dataPathOn(disk: GuestDisk, config: GuestConfig, fileSystems: readonly FileSystem[] = []): string | undefined {
  if (disk.options.includes('ro=1')) return undefined;
  const mounts = disk.mount === undefined ? mountsOn(disk, config, fileSystems) : [disk.mount];
  if (disk.kind === 'bind') return mounts.find((mount) => DATABASE_PATH.test(mount));
  return mounts.find((mount) => [DATABASE_PATH, SERVICE_PATH, ALL_SERVICES].some((pattern) => pattern.test(mount)));
}

/** If the agent doesn't name a file system's disks, it is on the one whose size it has, unless a saved one has that size too. */
function mountsOn(disk: GuestDisk, { disks }: GuestConfig, fileSystems: readonly FileSystem[]): readonly string[] {
  const fills = ({ total = 0 }: FileSystem, { size = 0 }: GuestDisk): boolean =>
    total <= size && total >= size * MIN_USABLE_FRACTION;
  const backedUpDisks = disks.filter(({ backup }) => backup === true);
  const isOnDisk = (system: FileSystem): boolean => {
    if (system.diskKeys !== undefined) return system.diskKeys.includes(disk.key);
    return fills(system, disk) && !backedUpDisks.some((other) => fills(system, other));
  };
  return fileSystems.filter(isOnDisk).map(({ mount }) => mount);
}
