/**
 * Recognises the lines that vzdump logs for every guest, so that the redaction can skip its rules for them. They make up
 * much of each log, and hold only fixed words and numbers.
 */

const SIZE = String.raw`\d{1,8}(?:\.\d{1,3})? ?[KMGT]?i?B`;

const FORMS = [
  String.raw`\d{1,3}% \(${SIZE} of ${SIZE}\) in(?: \d{1,2}[hms]){1,3}, read: ${SIZE}/s, write: ${SIZE}/s`,
  String.raw`Backup (?:started|finished) at \d{4}-\d\d-\d\d \d\d:\d\d:\d\d`,
  String.raw`Starting Backup of VM \d{3,9} \((?:qemu|lxc)\)`,
  String.raw`Finished Backup of VM \d{3,9} \(\d\d:\d\d:\d\d\)`,
  `archive file size: ${SIZE}`,
  String.raw`transferred ${SIZE} in \d{1,6} seconds(?: \(${SIZE}/s\))?`,
  String.raw`backup is sparse: ${SIZE} \(\d{1,3}%\) total zero data`,
  String.raw`backup was done incrementally, reused ${SIZE} \(\d{1,3}%\)`,
  String.raw`Total bytes written: \d{1,15} \(${SIZE}, ${SIZE}/s\)`,
  String.raw`creating Proxmox Backup Server archive '(?:vm|ct)/\d{3,9}/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ'`,
];

export const ROUTINE_LINE = new RegExp(`^INFO: {1,3}(?:${FORMS.join('|')})$`);
