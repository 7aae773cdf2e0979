/**
 * The rules of an access review: finds risky or unused users, tokens, groups and roles. Some of the demo's findings:
 *
 *     severity   subject           what
 *     warning    anna@pve          is an administrator, and can log in with just a password
 *     warning    anna@pve!deploy   never expires, and can take over the cluster
 *     info       erik@pve          disabled, but still has PVEVMAdmin on /vms and token erik@pve!script
 *     info       retired           group with no members and no permissions
 *
 * A finding's `what` is its text in the review, and `evidence` has only the specifics. Its `command` shows more, and `change` has
 * the commands that fix it, with their risk.
 *
 * A `Resolution` works out a user's or token's privileges on a path from the ACL. A *level* sums those up, from `has admin
 * rights` down to `read-only`. A token with `privsep` (privilege separation) has its own permissions, and one without has all its
 * user's.
 */

import { counted, formatDuration, shortList } from '../../answer/units.ts';
import type { Change } from '../../findings/finding.ts';
import type { AccessData, AccessToken, AccessUser } from '../../pve/access/read-access.ts';
import { derive } from '../../util/collections/derive.ts';
import { DAY } from '../../util/time/durations.ts';
import { shellQuoted, shellWord } from '../../util/words/shell-word.ts';
import type { AccessFinding } from './access-finding.ts';
import { describeUseLevel, isRelevant, LEVEL_RANK, type Level, levelOf } from './access-verbs.ts';
import { groupEntries, ownEntries } from './acl-entries.ts';
import { danglingEntries, type KnownObjects } from './dangling-entries.ts';
import {
  type AccessFacts,
  blockedText,
  dayOf,
  isPast,
  personOf,
  resolutionOf,
  whyTokenIsBlocked,
  whyUserIsBlocked,
} from './holders.ts';
import { type Resolution, ROOT } from './permission-resolution.ts';

/** Returns all findings, skipping rules whose data could not be read. */
export function accessFindings(facts: AccessFacts, known: KnownObjects): readonly AccessFinding[] {
  const resolution = resolutionOf(facts);
  return [
    ...danglingEntries(facts, known),
    ...tokenFindings(facts, resolution),
    ...userFindings(facts, resolution),
    ...unusedFindings(facts),
  ];
}

/**
 * Returns the ACL paths to check for a user or token: `/`, plus every path with an entry for the user, their groups or the token.
 */
function pathsOf({ acl }: AccessFacts, user: AccessUser, token?: AccessToken): readonly string[] {
  const tokenEntries = token === undefined ? [] : ownEntries(acl, token.id);
  const entries = [...ownEntries(acl, user.user), ...groupEntries(acl, user.groups), ...tokenEntries];
  return [...new Set(['/', ...entries.map((row) => row.path)])];
}

/**
 * Paths on which administrator privileges amount to full control. Anyone who can grant permissions, open a node shell or modify
 * users can obtain every other privilege.
 */
const FULL_CONTROL_PATHS = /^\/(?:$|access(?:\/|$)|nodes(?:\/|$))/;

/**
 * Returns the highest access level on any path. Outside FULL_CONTROL_PATHS, for example on a pool, `has admin rights` is downgraded
 * to `can make changes`.
 */
function highestLevel(facts: AccessFacts, resolution: Resolution, user: AccessUser, token?: AccessToken): Level | undefined {
  const levels = pathsOf(facts, user, token).flatMap((path) => {
    const level = levelOf(relevantPrivileges(resolution, token?.id ?? user.user, path));
    return level === 'has admin rights' && !FULL_CONTROL_PATHS.test(path) ? 'can make changes' : (level ?? []);
  });
  return levels.sort((a, b) => LEVEL_RANK[a] - LEVEL_RANK[b])[0];
}

function relevantPrivileges(resolution: Resolution, id: string, path: string): readonly string[] {
  return [...resolution.privileges(id, path).keys()].filter((privilege) => isRelevant(privilege, path));
}

/**
 * Whether the user seems to exist only to own tokens, as the guides of Terraform and of monitoring tools recommend. The API
 * doesn't show whether a user has a password, so any sign of a person counts against it: a name, an address or a second
 * factor.
 */
function isServiceUser(facts: AccessFacts, resolution: Resolution, user: AccessUser): boolean {
  if (user.user === ROOT || user.name !== undefined || user.hasEmail === true) return false;
  // The users of any other realm come from a directory or an identity provider, where they have a login.
  if (user.realm !== 'pve' && user.realm !== 'pam') return false;
  if (user.legacyKeys || enabledFactorsOf(facts.tfa ?? [], user).length > 0) return false;
  // Some token must be as powerful as the user, because privileges that no token has can only be used by logging in.
  const level = highestLevel(facts, resolution, user);
  return user.tokens.some((token) => highestLevel(facts, resolution, user, token) === level);
}

function tokenFindings(facts: AccessFacts, resolution: Resolution): readonly AccessFinding[] {
  return (facts.users ?? []).flatMap((user) => {
    const isService = isServiceUser(facts, resolution, user);
    return user.tokens.flatMap((token): AccessFinding[] => {
      if (isPast(token.expires, facts.now)) return [expiredTokenFinding(user, token, token.expires)];
      if (whyUserIsBlocked(user, facts.now) !== undefined) return [];
      const active = { user, token, isService, ...assessPower(facts, resolution, user, token) };
      return [
        ...rootTokenFindings(active),
        ...separationFindings(active),
        ...neverExpiresFindings(active),
        ...expiryFindings(user, token, facts.now),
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
  readonly isService: boolean;
}

function assessPower(facts: AccessFacts, resolution: Resolution, user: AccessUser, token: AccessToken): TokenPower {
  const level = highestLevel(facts, resolution, user, token);
  const privileges = pathsOf(facts, user, token).flatMap((path) => relevantPrivileges(resolution, token.id, path));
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
  const evidence = `expired on ${dayOf(expiredAt)}`;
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
function separationFindings({ user, token, level, ability, onlyReads, isService }: ActiveToken): readonly AccessFinding[] {
  if (token.privsep || level === undefined) return [];
  return [
    {
      ...aboutToken(user, token),
      // An info is enough if the user was made for the token, because that limits it as well as separation would.
      severity: onlyReads || isService ? 'info' : 'warning',
      code: 'token-not-separated',
      what: `privilege separation is off: the token can do everything ${user.user} can (it ${ability})`,
      evidence: ability,
    },
  ];
}

function neverExpiresFindings(active: ActiveToken): readonly AccessFinding[] {
  const { user, token, level, privileges, ability, onlyReads, isService } = active;
  if (token.expires !== 'never' || onlyReads) return [];
  // A service user's token needs to last, and often has a few privileges on nodes. That is routine, unless it can grant more.
  const isRoutine = isService && !privileges.includes('Permissions.Modify');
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
function expiryFindings(user: AccessUser, token: AccessToken, now: number): readonly AccessFinding[] {
  const end = Math.min(...[token.expires, user.expires].filter((expires) => typeof expires === 'number'));
  if (end - now > EXPIRY_NOTICE_SECONDS) return [];
  const evidence = `${end === token.expires ? '' : 'its user '}expires on ${dayOf(end)}, in ${formatDuration(end - now)}`;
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

const LEVEL_WORDS: Readonly<Record<Exclude<Level, 'can use'>, string>> = {
  'has admin rights': 'can take over the cluster',
  'can make changes': 'can make changes',
  'read-only': 'is read-only',
};

/** `elsewhere`: the realm's own login page may ask for a second factor. `legacy`: the factor is stored in the old format. */
type Factor = 'yes' | 'none' | 'recovery-only' | 'legacy' | 'elsewhere' | 'unknown';

type Factors = NonNullable<AccessData['tfa']>;

/** Returns the types of second factor that the user has enabled. */
export function enabledFactorsOf(tfa: Factors, { user }: AccessUser): readonly string[] {
  return derive(tfa, indexFactors).get(user) ?? [];
}

function indexFactors(tfa: Factors): ReadonlyMap<string, readonly string[]> {
  return new Map(tfa.map(({ user, enabled }) => [user, enabled]));
}

/** Whether the user needs a second factor to log in. */
export function factorOf(facts: Pick<AccessData, 'tfa' | 'realms'>, user: AccessUser): Factor {
  if (facts.tfa === undefined || facts.realms === undefined) return 'unknown';
  const realm = facts.realms.find((candidate) => candidate.realm === user.realm);
  const enabledFactors = enabledFactorsOf(facts.tfa, user);
  if (enabledFactors.some((kind) => kind !== 'recovery') || realm?.tfa !== undefined) return 'yes';
  if (realm?.type === 'openid') return 'elsewhere';
  if (user.legacyKeys) return 'legacy';
  return enabledFactors.length > 0 ? 'recovery-only' : 'none';
}

function humanAdministrators(facts: AccessFacts, resolution: Resolution): readonly AccessUser[] {
  return (facts.users ?? []).filter((user) => {
    if (whyUserIsBlocked(user, facts.now) !== undefined || isServiceUser(facts, resolution, user)) return false;
    return user.user === ROOT || highestLevel(facts, resolution, user) === 'has admin rights';
  });
}

/** Whether every human administrator has a second factor. False if the users or their second factors can't be read. */
export function allHaveSecondFactor(facts: AccessFacts): boolean {
  const people = humanAdministrators(facts, resolutionOf(facts));
  return people.length > 0 && people.every((user) => factorOf(facts, user) === 'yes');
}

/**
 * Returns the command that deletes a user, unless deleting could backfire. A directory's sync or an identity provider's next
 * login can recreate a deleted user, enabled. So does Proxmox VE with root@pam, without its second factors.
 */
function userDeletion({ user, realm }: AccessUser): Change | undefined {
  if (user === ROOT || (realm !== 'pve' && realm !== 'pam')) return undefined;
  return {
    steps: [`pveum user delete ${shellWord(user)}`],
    risk: 'This deletes the user with their permissions, tokens and second factors for good; keep a user who may return',
  };
}

/** Checks the second factors of each user who can log in, and what is left of each user who can't. */
function userFindings(facts: AccessFacts, resolution: Resolution): readonly AccessFinding[] {
  const isRootAlone = humanAdministrators(facts, resolution).every(({ user }) => user === ROOT);
  return (facts.users ?? []).flatMap((user): readonly AccessFinding[] => {
    const blocked = blockedText(user, facts.now);
    if (blocked === undefined) return factorFindings(facts, resolution, user, isRootAlone);
    // Disabling root@pam is a way to harden the cluster, and its privileges can't be taken away.
    if (user.user === ROOT) return [];
    const hasNothing = highestLevel(facts, resolution, user) === undefined && user.tokens.length === 0;
    return [hasNothing ? unusedUserFinding(user, blocked) : leftoverAccessFinding(facts, user, blocked)];
  });
}

/** @param blocked why the user can't log in, such as `disabled` */
function unusedUserFinding(user: AccessUser, blocked: string): AccessFinding {
  return {
    severity: 'info',
    code: 'unused-user',
    happened: `${user.enabled ? 'Expired' : 'Disabled'} user without permissions`,
    subject: user.user,
    what: `${blocked}, and has no permissions`,
    evidence: blocked,
    change: userDeletion(user),
  };
}

/** Reports the groups, permissions and tokens that a disabled or expired user still has. */
function leftoverAccessFinding({ acl }: AccessFacts, user: AccessUser, blocked: string): AccessFinding {
  const tokenWord = user.tokens.length === 1 ? 'token' : 'tokens';
  const leftovers = [
    ...(user.groups.length > 0 ? [`membership in ${groupsText(user)}`] : []),
    ...ownEntries(acl, user.user).map((row) => `${row.role} on ${row.path}`),
    ...(user.tokens.length > 0 ? [`${tokenWord} ${user.tokens.map(({ id }) => id).join(', ')}`] : []),
  ].join(' and ');
  return {
    severity: 'info',
    code: user.enabled ? 'expired-with-rights' : 'disabled-with-rights',
    subject: user.user,
    what: `${blocked}, but still has ${leftovers}`,
    evidence: user.enabled ? `${blocked}, but still has ${leftovers}` : `still has ${leftovers}`,
    change: userDeletion(user),
  };
}

/** Formats a user's groups: `group admins` or `groups admins, operators`. */
export function groupsText({ groups }: AccessUser): string {
  return `${groups.length === 1 ? 'group' : 'groups'} ${groups.join(', ')}`;
}

/** The `code` of the finding about an administrator who has no second factor. */
export const PASSWORD_ONLY = 'admin-without-second-factor';

function hasOnlyPassword({ code, mayLackPassword }: AccessFinding): boolean {
  return code === PASSWORD_ONLY && mayLackPassword !== true;
}

export function passwordOnlyAdministrators(findings: readonly AccessFinding[]): readonly string[] {
  return findings.filter(hasOnlyPassword).map(({ subject }) => subject);
}

/**
 * Raises the findings about password-only administrators to warnings if the login faces the internet. A password alone may
 * be a choice behind a router or a firewall, but not where anyone can try it.
 *
 * @param addresses the public addresses on which the web interface is open to everyone
 */
export function withOpenLogins(findings: readonly AccessFinding[], addresses: readonly string[]): readonly AccessFinding[] {
  if (addresses.length === 0) return findings;
  const exposure = `; the login faces the internet at ${shortList(addresses, 2)}`;
  return findings.map((finding) =>
    hasOnlyPassword(finding)
      ? { ...finding, severity: 'warning', what: finding.what + exposure, evidence: finding.evidence + exposure }
      : finding,
  );
}

const SERVICE_LOGIN = 'no second factor, but may have only tokens and no password';

/**
 * Reports a missing, weak or outdated second factor.
 *
 * @param isRootAlone whether no person other than root@pam is an administrator
 */
function factorFindings(
  facts: AccessFacts,
  resolution: Resolution,
  user: AccessUser,
  isRootAlone: boolean,
): readonly AccessFinding[] {
  const factor = factorOf(facts, user);
  const level = highestLevel(facts, resolution, user);
  const isService = isServiceUser(facts, resolution, user);
  const person = personOf(user);
  const personSuffix = person === undefined ? '' : ` (${person})`;
  const findings: AccessFinding[] = [];
  if (level === 'has admin rights' && factor === 'none')
    findings.push({
      // Every installation starts out with only root@pam and a password, and one with a single owner often stays so.
      severity: isRootAlone || isService ? 'info' : 'warning',
      code: PASSWORD_ONLY,
      subject: user.user,
      mayLackPassword: isService,
      what: `is an administrator, and ${isService ? `has ${SERVICE_LOGIN}` : 'can log in with just a password'}${personSuffix}`,
      evidence: `${isService ? SERVICE_LOGIN : 'password only'}${personSuffix}`,
    });
  if (factor === 'recovery-only' && (level === 'has admin rights' || level === 'can make changes'))
    findings.push({
      severity: 'warning',
      code: 'recovery-keys-only',
      subject: user.user,
      what: 'recovery keys are the only second factor',
      evidence: 'recovery keys only',
    });
  if (user.legacyKeys)
    findings.push({
      severity: 'info',
      code: 'legacy-second-factor',
      subject: user.user,
      what: 'second factor is still stored in the legacy user.cfg format; set it up again',
      evidence: 'stored in user.cfg',
    });
  return findings;
}

/**
 * Returns the command that deletes a group, unless somebody has a permission on it. That lets them manage its members, so
 * the group has a use.
 */
function groupDeletion(group: string, aclPaths: ReadonlySet<string>): Change | undefined {
  if (aclPaths.has(`/access/groups/${group}`)) return undefined;
  return { steps: [`pveum group delete ${shellWord(group)}`], risk: 'This deletes the group and its list of members' };
}

/** Reports the custom roles and the groups that no ACL entry uses. */
function unusedFindings(facts: AccessFacts): readonly AccessFinding[] {
  const aclPaths = new Set(facts.acl.map((row) => row.path));
  const usedRoles = new Set(facts.acl.map((row) => row.role));
  const usedGroups = new Set(facts.acl.filter((row) => row.type === 'group').map((row) => row.ugid));
  const roles = facts.roles.filter((role) => !role.builtIn && !usedRoles.has(role.role));
  const groups = (facts.groups ?? []).filter((group) => !usedGroups.has(group.group));
  return [
    ...roles.map(
      (role): AccessFinding => ({
        severity: 'info',
        code: 'unused-role',
        subject: role.role,
        what: 'custom role that is not assigned to anyone',
        evidence: 'no permission uses it',
        change: {
          steps: [`pveum role delete ${shellWord(role.role)}`],
          risk: 'This deletes the role and its list of privileges',
        },
      }),
    ),
    ...groups.map(
      (group): AccessFinding => ({
        severity: 'info',
        code: 'unused-group',
        subject: group.group,
        what:
          group.members.length === 0
            ? 'group with no members and no permissions'
            : `group without permissions (${counted(group.members.length, 'member')})`,
        evidence: counted(group.members.length, 'member'),
        change: groupDeletion(group.group, aclPaths),
      }),
    ),
  ];
}

/** Lists the users and tokens that can take over the cluster, excluding any that are disabled or expired. */
export function administrators(facts: AccessFacts): readonly string[] {
  const resolution = resolutionOf(facts);
  return (facts.users ?? []).flatMap((user) => {
    if (whyUserIsBlocked(user, facts.now) !== undefined) return [];
    const isAdministrator = (token?: AccessToken): boolean => highestLevel(facts, resolution, user, token) === 'has admin rights';
    const activeTokens = user.tokens.filter((token) => whyTokenIsBlocked(token, facts.now) === undefined);
    const tokenIds = activeTokens.filter(isAdministrator).map(({ id }) => id);
    return isAdministrator() ? [user.user, ...tokenIds] : tokenIds;
  });
}
