/**
 * The ids of users (`name@realm`) and of their API tokens (`name@realm!token`), in Proxmox VE and Proxmox Backup Server. A name can
 * contain `@` and `!` itself, but a realm and a token's name can't, so an id is read from its end.
 */

/**
 * The source of a pattern for one character of a name, to be used with the flag `u`. Proxmox allows all but whitespace, `:` and `/`.
 * NUL and lone surrogates are left out too, because no name that is stored in a file has them.
 */
export const NAME_CHARACTER = String.raw`[^\s:/\0\p{Surrogate}]`;

export function isTokenId(id: string): boolean {
  return id.lastIndexOf('!') > id.lastIndexOf('@');
}

/** Returns the user that a token belongs to. A user's own id stays as it is. */
export function userOf(id: string): string {
  return isTokenId(id) ? id.slice(0, id.lastIndexOf('!')) : id;
}

/** Returns the last part of a token's id. It is empty for a user. */
export function tokenNameOf(id: string): string {
  return id.slice(userOf(id).length + 1);
}
