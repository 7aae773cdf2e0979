/**
 * Gathers the findings of an access review, and has the rules about users. Two of the demo's findings:
 *
 *     severity   subject    what
 *     warning    anna@pve   is an administrator, and can log in with just a password (Anna Lindqvist)
 *     info       erik@pve   disabled, but still has PVEVMAdmin on /vms and token erik@pve!script
 *
 * A finding's `what` is its text in the review, `evidence` has only the specifics, and `change` has the commands that fix it.
 * A `Resolution` works out a user's or token's privileges on a path from the ACL.
 */

import { shortList } from '../../answer/units.ts';
import type { Change } from '../../findings/finding.ts';
import type { AccessToken, AccessUser } from '../../pve/access/read-access.ts';
import { shellWord } from '../../util/words/shell-word.ts';
import type { AccessFinding } from './access-finding.ts';
import { ownEntries } from './acl-entries.ts';
import { danglingEntries, type KnownObjects } from './dangling-entries.ts';
import { type AccessFacts, blockedText, personOf, resolutionOf, whyTokenIsBlocked, whyUserIsBlocked } from './holders.ts';
import { type Resolution, ROOT } from './permission-resolution.ts';
import { factorOf } from './second-factors.ts';
import { tokenFindings } from './token-findings.ts';
import { unusedFindings } from './unused-findings.ts';
import { highestLevel, isServiceUser } from './user-power.ts';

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

/** Lists the administrators who can log in, without the service users, which seem to exist only to own tokens. */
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

/** Returns the command that deletes a user, unless the user could come back. */
function userDeletion({ user, realm }: AccessUser): Change | undefined {
  // Proxmox VE recreates root@pam, enabled and without its second factors.
  if (user === ROOT) return undefined;
  // A directory's sync or an identity provider's next login can recreate the user, enabled.
  const isLocalRealm = realm === 'pve' || realm === 'pam';
  if (!isLocalRealm) return undefined;
  return {
    steps: [`pveum user delete ${shellWord(user)}`],
    risk: 'This deletes the user with their permissions, tokens and second factors for good; keep a user who may return',
  };
}

/** Checks the second factors of each user who can log in, and what is left of each user who can't. */
function userFindings(facts: AccessFacts, resolution: Resolution): readonly AccessFinding[] {
  const isRootOnlyAdministrator = humanAdministrators(facts, resolution).every(({ user }) => user === ROOT);
  return (facts.users ?? []).flatMap((user): readonly AccessFinding[] => {
    const whyBlocked = blockedText(user, facts.now);
    const canLogIn = whyBlocked === undefined;
    if (canLogIn) return factorFindings(facts, resolution, user, { isRootOnlyAdministrator });
    // Disabling root@pam is a way to harden the cluster, and its privileges can't be taken away.
    if (user.user === ROOT) return [];
    const hasNothing = highestLevel(facts, resolution, user) === undefined && user.tokens.length === 0;
    return [hasNothing ? unusedUserFinding(user, whyBlocked) : leftoverAccessFinding(facts, user, whyBlocked)];
  });
}

/** @param whyBlocked `disabled`, or a text such as `expired on 2026-08-30` */
function unusedUserFinding(user: AccessUser, whyBlocked: string): AccessFinding {
  return {
    severity: 'info',
    code: 'unused-user',
    happened: `${user.enabled ? 'Expired' : 'Disabled'} user without permissions`,
    subject: user.user,
    what: `${whyBlocked}, and has no permissions`,
    evidence: whyBlocked,
    change: userDeletion(user),
  };
}

/** Reports the groups, permissions and tokens that a disabled or expired user still has. */
function leftoverAccessFinding({ acl }: AccessFacts, user: AccessUser, whyBlocked: string): AccessFinding {
  // The user can't log in, so one who is still enabled has expired.
  const isExpired = user.enabled;
  const tokenWord = user.tokens.length === 1 ? 'token' : 'tokens';
  const leftovers = [
    ...(user.groups.length > 0 ? [`membership in ${groupsText(user)}`] : []),
    ...ownEntries(acl, user.user).map((row) => `${row.role} on ${row.path}`),
    ...(user.tokens.length > 0 ? [`${tokenWord} ${user.tokens.map(({ id }) => id).join(', ')}`] : []),
  ].join(' and ');
  return {
    severity: 'info',
    code: isExpired ? 'expired-with-rights' : 'disabled-with-rights',
    subject: user.user,
    what: `${whyBlocked}, but still has ${leftovers}`,
    evidence: isExpired ? `${whyBlocked}, but still has ${leftovers}` : `still has ${leftovers}`,
    change: userDeletion(user),
  };
}

/** Formats a user's groups: `group admins` or `groups admins, operators`. */
export function groupsText({ groups }: AccessUser): string {
  return `${groups.length === 1 ? 'group' : 'groups'} ${groups.join(', ')}`;
}

/** The `code` of the finding about an administrator who has no second factor. */
export const PASSWORD_ONLY = 'admin-without-second-factor';

/** Whether a finding is about a password-only administrator. A service user isn't counted, because it may have no password. */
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

const SERVICE_USER_TEXT = 'no second factor, but may have only tokens and no password';

/** Reports a missing, weak or outdated second factor. */
function factorFindings(
  facts: AccessFacts,
  resolution: Resolution,
  user: AccessUser,
  { isRootOnlyAdministrator }: { readonly isRootOnlyAdministrator: boolean },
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
      severity: isRootOnlyAdministrator || isService ? 'info' : 'warning',
      code: PASSWORD_ONLY,
      subject: user.user,
      mayLackPassword: isService,
      what: `is an administrator, and ${isService ? `has ${SERVICE_USER_TEXT}` : 'can log in with just a password'}${personSuffix}`,
      evidence: `${isService ? SERVICE_USER_TEXT : 'password only'}${personSuffix}`,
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
