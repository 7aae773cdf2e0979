import { scrubLoggedHook } from '../fields/lxc-commands.ts';
import { scrubQuotedSmbios } from '../fields/smbios.ts';
import { applyScrubbers, scrubLines } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';
import { scrubDebugOutput } from './debug-output.ts';
import { scrubFailedLogins } from './failed-logins.ts';
import { scrubKeyLine } from './key-lines.ts';
import { scrubLoggedCommand } from './log-commands.ts';
import { scrubLoggedValues, scrubQuotedAssignments } from './log-values.ts';
import { scrubQemuCommands } from './qemu-lines.ts';
import { scrubFreeText } from './scrub-text.ts';
import { scrubLoggedUrls } from './url-keys.ts';

/**
 * Scrubbers that recognise a whole secret by its position in the line. They run first, because the rules for free text might
 * hide only a part, after which the line would no longer match.
 */
const SCRUB_BY_POSITION = [
  scrubKeyLine,
  scrubFailedLogins,
  scrubQemuCommands,
  scrubQuotedSmbios,
  scrubQuotedAssignments,
  scrubLoggedHook,
];
const SCRUB_BY_APPEARANCE = [scrubLoggedUrls, scrubLoggedValues, scrubLoggedCommand, scrubDebugOutput];

/** A shorter text gets only the rules for free text. */
const MIN_LOG_CHARS = 10;

/**
 * Scrubs what programs have logged: a line of a log, or a task's status. Beyond the rules for free text, it hides values by where
 * they stand and how they look. Fingerprints, UPIDs, digests, volume ids and the UUIDs of disks stay.
 */
export function scrubLogText(text: string): Scrubbed {
  if (text.length < MIN_LOG_CHARS) return scrubFreeText(text);
  return applyScrubbers(text, [
    (all) => scrubLines(all, (line) => applyScrubbers(line, SCRUB_BY_POSITION)),
    scrubFreeText,
    (all) => scrubLines(all, (line) => applyScrubbers(line, SCRUB_BY_APPEARANCE)),
  ]);
}
