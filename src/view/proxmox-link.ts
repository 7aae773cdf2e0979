/** Links to an object in Proxmox VE's own web interface, where every fix is made. */

import type { ViewContext } from './parts.ts';
import { type Child, h } from './tree.ts';

/**
 * In the fragment, `v1:0` selects the server view, and after `:=` comes the object's `id` in /cluster/resources. The link sends no
 * referrer, because the page's own address holds its key.
 *
 * @param idParts such as `qemu` and `100`, or `storage`, a node and a name. There is no link while one is unknown.
 */
export function proxmoxLink({ proxmoxUrl }: ViewContext, ...idParts: readonly (string | undefined)[]): Child {
  if (proxmoxUrl === undefined || idParts.includes(undefined)) return undefined;
  const href = `${proxmoxUrl}/#v1:0:=${encodeURIComponent(idParts.join('/'))}`;
  return h('p.link-row', h('a', { href, target: '_blank', rel: 'noreferrer' }, h('b', 'Open in Proxmox ↗')));
}
