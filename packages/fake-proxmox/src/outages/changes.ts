import type { DemoWorld } from '../world/types.ts';

/** Owner of the read-only tokens. */
const READER = 'mcp@pve';

export function revokeRights(world: DemoWorld): DemoWorld {
  return { ...world, acl: world.acl.filter((entry) => entry.type !== 'token' || !entry.ugid.startsWith(`${READER}!`)) };
}

export function extendRights(world: DemoWorld): DemoWorld {
  const grant = (roleid: string) => ({
    path: '/',
    type: 'token' as const,
    ugid: `${READER}!auditor`,
    roleid,
    propagate: 1 as const,
  });
  return { ...world, acl: [...world.acl, grant('BackupReader'), grant('LogReader')] };
}

export function revokeTokens(world: DemoWorld): DemoWorld {
  return { ...world, users: world.users.map((user) => (user.userid === READER ? { ...user, tokens: [] } : user)) };
}

export function moveGuest(vmid: number, node: string): (world: DemoWorld) => DemoWorld {
  return (world) => {
    const guest = world.guests.get(vmid);
    if (guest === undefined) return world;
    const guests = new Map(world.guests).set(vmid, { ...guest, node });
    return { ...world, guests, guestsOn: (name) => [...guests.values()].filter((candidate) => candidate.node === name) };
  };
}
