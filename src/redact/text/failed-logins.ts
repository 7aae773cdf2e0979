/** Hides the user name of a failed log-in if it may be a password: people sometimes type their password into the wrong field. */

import { applyScrubbers, type Candidate, hideAfterPrefix } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';
import { looksLikePassword } from './harmless.ts';

const ADDRESS = String.raw`[\da-f]{0,4}[.:][\da-f.:]{2,45}`;
/** Whatever was typed, spaces included. */
const NAME = '(.{1,256}?)';
/** A realm, such as `@pam`, stays visible: it was picked from a list, and a wrong one is a common cause of the failure. */
const REALM = String.raw`(?:@[\w.-]{1,32})?`;

/**
 * Lines that say that the account doesn't exist: `Invalid user x from 192.0.2.1`. The name is hidden unless it is a common
 * one.
 */
const UNKNOWN_USER: readonly RegExp[] = [
  String.raw`(\b(?:[Ii]nvalid|[Ii]llegal) user )${NAME}(?= from \S+(?: port \d+.*)?$| ${ADDRESS} port \d| \[preauth\]|$)`,
  String.raw`(\b(?:error retrieving information about user|User unknown:|[Uu]nknown user:?) )${NAME}$`,
  String.raw`(\b(?:received for user |FAILED LOGIN .{0,40}? FOR '?))${NAME}(?='?[:,] (?:10 \()?User not known)`,
  String.raw`(\b(?:nonexistent user|No passwd entry for user) ')${NAME}(?='(?: from |$))`,
  String.raw`(\bsu(?:\[\d+\])?: user )${NAME}(?= does not exist)`,
  String.raw`(\bcould not obtain user info \()${NAME}(?=\)$)`,
  String.raw`(\bauthentication failure; rhost=\S* user=)${NAME}(?=${REALM} msg=(?:no such user|value '|user name '|user account ))`,
  String.raw`(\bmsg=(?:no such user \(|value |user name )')${NAME}(?=${REALM}'(?:\)$| does not look| is too))`,
].map((source) => new RegExp(source, 'g'));

/** Lines that are the same for a wrong password and for a wrong name. The name is hidden only if it looks like a password. */
const ANY_USER: readonly RegExp[] = [
  String.raw`(\bauthentication failure;.{0,200}? user=)${NAME}(?=${REALM}(?: msg=|$))`,
  String.raw`(\bFAILED LOGIN .{0,80}? FOR '?)${NAME}(?='?, [A-Z])`,
  String.raw`(\bacct=")${NAME}(?=" .{0,200}res=failed)`,
].map((source) => new RegExp(source, 'g'));

/** The names that scanners try, and those that show a wrong realm or a missing account. */
const COMMON_NAME =
  /^(?:root|admin|administrator|user|test|guest|unknown|ubuntu|debian|pi|git|oracle|postgres|ftp|backup|monitor|monitoring|sync|api)$/i;

const ABOUT_LOGIN = /sshd|dropbear|\bpam_|\blog-?in|\bauth|password|\bsu(?:do)?\b/i;

function shouldHideUnknownName({ value, restOfLine }: Candidate, isAboutLogin: boolean): boolean {
  // Keep the reason in errors that have nothing to do with log-ins: `unknown user 'ceph' in statoverride file`.
  const endsLine = value === restOfLine;
  if (endsLine && !isAboutLogin) return false;
  return !COMMON_NAME.test(value);
}

/** Matches `bob`, `bob@pve` and `bob@pve!token`. */
const ACCOUNT_NAME = /^[a-z_][a-z\d._-]*\$?(?:@[\w.-]+)*(?:![\w.-]+)?$/;
const LETTERS_BETWEEN_DIGITS = /\d[a-z]+\d/;
/** Matches `two words` and `Summer24`. */
const SPACE_OR_CAPITAL_THEN_DIGIT = /\s|[A-Z][^A-Z\d]*\d/;

function looksLikeMisplacedPassword({ value }: Candidate): boolean {
  const isName = ACCOUNT_NAME.test(value) && !LETTERS_BETWEEN_DIGITS.test(value);
  return !isName && (looksLikePassword(value) || SPACE_OR_CAPITAL_THEN_DIGIT.test(value));
}

export function scrubFailedLogins(line: string): Scrubbed {
  if (!/user|FAILED LOGIN|acct=/i.test(line)) return { text: line, redacted: 0 };
  const isAboutLogin = ABOUT_LOGIN.test(line);
  return applyScrubbers(line, [
    ...UNKNOWN_USER.map(
      (pattern) => (text: string) =>
        hideAfterPrefix(text, pattern, (candidate) => shouldHideUnknownName(candidate, isAboutLogin)),
    ),
    ...ANY_USER.map((pattern) => (text: string) => hideAfterPrefix(text, pattern, looksLikeMisplacedPassword)),
  ]);
}
