/**
 * The rules of an access review about API tokens. In the demo, anna@pve!deploy gets the warning "never expires, and can take over
 * the cluster".
 *
 * A finding's `what` is its text in the review, and `evidence` has only the specifics. Its `command` shows more, and `change` has
 * the commands that fix it. A token with `privsep` (privilege separation) has its own permissions, and one without has all its
 * user's. A `Resolution` works out a token's privileges on a path from the ACL.
 */

import { formatDuration, isoDate } from '../../answer/units.ts';
import type { Change } from '../../findings/finding.ts';
import type { AccessToken, AccessUser } from '../../pve/access/read-access.ts';
import { DAY } from '../../util/time/durations.ts';
import { shellQuoted, shellWord } from '../../util/words/shell-word.ts';
import type { AccessFinding } from './access-finding.ts';
import { describeUseLevel, type Level } from './access-verbs.ts';
import { type AccessFacts, isPast, whyUserIsBlocked } from './holders.ts';
import { type Resolution, ROOT } from './permission-resolution.ts';
import { highestLevel, isServiceUser, pathsToCheck, relevantPrivileges } from './user-power.ts';

export function tokenFindings(facts: AccessFacts, resolution: Resolution): readonly AccessFinding[] {
  return (facts.users ?? []).flatMap((user) => {
    const hasServiceUser = isServiceUser(facts, resolution, user);
    return user.tokens.flatMap((token): AccessFinding[] => {
      if (isPast(token.expires, facts.now)) return [expiredTokenFinding(user, token, token.expires)];
      // The token can't be used, because its user is disabled or expired.
      if (whyUserIsBlocked(user, facts.now) !== undefined) return [];
      const active = { user, token, hasServiceUser, ...assessPower(facts, resolution, user, token) };
      return [
        ...rootTokenFindings(active),
        ...separationFindings(active),
        ...neverExpiresFindings(active),
        ...expiresSoonFindings(user, token, facts.now),
      ];
    });
  });
}

/** What a token can do. */
interface TokenPower {
  /** Undefined if the token has no privileges. */
  readonly level: Level | undefined;
  readonly privileges: readonly string[];
  /** The level in words, such as `can make changes`. */
  readonly ability: string;
  readonly onlyReads: boolean;
}

/** A token that hasn't expired, of a user who can log in. */
interface ActiveToken extends TokenPower {
  readonly user: AccessUser;
  readonly token: AccessToken;
  /** Whether the user seems to exist only to own tokens. */
  readonly hasServiceUser: boolean;
}

const LEVEL_WORDS: Readonly<Record<Exclude<Level, 'can use'>, string>> = {
  'has admin rights': 'can take over the cluster',
  'can make changes': 'can make changes',
  'read-only': 'is read-only',
};

function assessPower(facts: AccessFacts, resolution: Resolution, user: AccessUser, token: AccessToken): TokenPower {
  const level = highestLevel(facts, resolution, user, token);
  const privileges = pathsToCheck(facts, user, token).flatMap((path) => relevantPrivileges(resolution, token.id, path));
  // `can use` is vague, so it is spelt out from the privileges.
  const ability = level === 'can use' ? describeUseLevel(privileges) : LEVEL_WORDS[level ?? 'read-only'];
  return { level, privileges, ability, onlyReads: level === undefined || level === 'read-only' };
}

/** Returns the user and the token's name, as arguments of `pveum user token`. */
function tokenArguments(user: AccessUser, token: AccessToken): string {
  return `${shellWord(user.user)} ${shellQuoted(token.id.slice(user.user.length + 1))}`;
}

function aboutToken(user: AccessUser, token: AccessToken): Pick<AccessFinding, 'subject' | 'command'> {
  return { subject: token.id, command: `pveum user token permissions ${tokenArguments(user, token)}` };
}

/** Uses `remove`, because its alias `delete` is missing before Proxmox VE 8.3. */
function tokenDeletion(user: AccessUser, token: AccessToken, risk: string): Change {
  return { steps: [`pveum user token remove ${tokenArguments(user, token)}`], risk };
}

function expiredTokenFinding(user: AccessUser, token: AccessToken, expiredAt: number): AccessFinding {
  const evidence = `expired on ${isoDate(expiredAt)}`;
  const risk = 'This deletes its secret for good; if something still needs the token, extend it instead';
  return {
    ...aboutToken(user, token),
    severity: 'info',
    code: 'token-expired',
    what: `${evidence}, but still exists`,
    evidence,
    change: tokenDeletion(user, token, risk),
  };
}

function rootTokenFindings({ user, token, onlyReads }: ActiveToken): readonly AccessFinding[] {
  if (user.user !== ROOT) return [];
  const risk = "Whatever uses the token, perhaps this server, is cut off for good; first give it a dedicated user's token";
  return [
    {
      ...aboutToken(user, token),
      severity: onlyReads ? 'info' : 'warning',
      code: 'root-token',
      what: `root@pam token${token.privsep ? '' : ' with full privileges'}: replace it with a token for a dedicated user, with only the privileges it needs`,
      evidence: token.privsep ? 'privilege-separated' : 'with full privileges',
      change: tokenDeletion(user, token, risk),
    },
  ];
}

/** Reports a token that has all its user's privileges, unless the user has none. */
function separationFindings({ user, token, level, ability, onlyReads, hasServiceUser }: ActiveToken): readonly AccessFinding[] {
  if (token.privsep || level === undefined) return [];
  return [
    {
      ...aboutToken(user, token),
      // An info is enough if the user was made for the token, because that limits it as well as separation would.
      severity: onlyReads || hasServiceUser ? 'info' : 'warning',
      code: 'token-not-separated',
      what: `privilege separation is off: the token can do everything ${user.user} can (it ${ability})`,
      evidence: ability,
    },
  ];
}

function neverExpiresFindings(active: ActiveToken): readonly AccessFinding[] {
  const { user, token, level, privileges, ability, onlyReads, hasServiceUser } = active;
  if (token.expires !== 'never' || onlyReads) return [];
  // A service user's token needs to last, and often has a few privileges on nodes. That is routine, unless it can grant more.
  const isRoutine = hasServiceUser && !privileges.includes('Permissions.Modify');
  return [
    {
      ...aboutToken(user, token),
      severity: level === 'has admin rights' && !isRoutine ? 'warning' : 'info',
      code: 'token-never-expires',
      what: `never expires, and ${ability}`,
      evidence: ability,
    },
  ];
}

/** A token is reported this long before it stops working. */
const EXPIRY_NOTICE_SECONDS = 14 * DAY;

/** Reports a token that will soon stop working, because it or its user expires. */
function expiresSoonFindings(user: AccessUser, token: AccessToken, now: number): readonly AccessFinding[] {
  const expiryTimes = [token.expires, user.expires].filter((expires) => typeof expires === 'number');
  if (expiryTimes.length === 0) return [];
  const end = Math.min(...expiryTimes);
  if (end - now > EXPIRY_NOTICE_SECONDS) return [];
  const evidence = `${end === token.expires ? '' : 'its user '}expires on ${isoDate(end)}, in ${formatDuration(end - now)}`;
  const what = `${evidence}: whatever uses it will stop working`;
  const command = `pveum user token list ${shellWord(user.user)}`;
  const remark = extensionRemark(user, token, now);
  return [{ severity: 'warning', code: 'token-expiring', subject: token.id, what, evidence, command, remark }];
}

/**
 * Advises moving the user's expiry date if that is near, because extending the token alone wouldn't help. Returns undefined
 * otherwise, so that the usual advice applies.
 */
function extensionRemark(user: AccessUser, token: AccessToken, now: number): string | undefined {
  const isNear = (expires: AccessUser['expires']): boolean =>
    typeof expires === 'number' && expires - now <= EXPIRY_NOTICE_SECONDS;
  if (!isNear(user.expires)) return undefined;
  const remark = "if it is still needed, move its user's expiry date under Datacenter > Permissions > Users";
  return isNear(token.expires) ? `${remark}, and its own under API Tokens` : remark;
}
