/** Finds a VM's `args` where other text quotes them: in a logged change, a configuration file, or QEMU's command line and errors. */

import { redactArgs, redactCommandLine } from '../fields/qemu-args.ts';
import { applyScrubbers, type Span } from '../hide.ts';
import type { Scrubbed } from '../marker.ts';
import { SHELL_WORD } from '../shell-words.ts';

/**
 * Passes the text after each match of `lead` through `redact`. `spanAt` gets the position after the match, and returns the
 * span to redact.
 */
function redactAfter(text: string, lead: RegExp, spanAt: (start: number) => Span, redact: (part: string) => Scrubbed): Scrubbed {
  let out = '';
  let position = 0;
  let redacted = 0;
  for (const { index, 0: leadText } of text.matchAll(lead)) {
    if (index < position) continue;
    const { start, end } = spanAt(index + leadText.length);
    const part = text.slice(start, end);
    const result = redact(part);
    const isChanged = result.redacted > 0 && result.text !== part;
    out += text.slice(position, start) + (isChanged ? result.text : part);
    position = end;
    if (isChanged) redacted += result.redacted;
  }
  return { text: out + text.slice(position), redacted };
}

/** The name `args` as an option, in a line of a file, as a field, or in a row that pvesh prints. */
const SETTING = String.raw`--?args["']?[ =]|args\\?["']?(?:: {0,8}|=| => |, ?"(?:value|pending)": ?| {1,40}│ )`;
/** Other programs have `args` too, so what follows must look like QEMU's options. */
const FIRST_OPTION = String.raw`-[A-Za-z][\w-]|-[dDkLmMS] |--(?:append|object|device|fw_cfg|smbios) `;
const ARGS = new RegExp(
  String.raw`(?<![\w-])(?:${SETTING})(?=\\?["']?(?:${FIRST_OPTION}))| -args (?<=\bVM \d{1,9}:.{7,200})`,
  'g',
);

/** Settings that can follow `args` in a logged change, and that QEMU has no option for. */
const NEXT_SETTING = new RegExp(
  '^--?(?:(?:audio|efidisk|hostpci|ide|ipconfig|net|numa|rng|sata|scsi|serial|smbios|tpmstate|unused|usb|virtio|virtiofs)\\d+|' +
    'agent|autostart|background_delay|balloon|ci[a-z]+|cores|cpulimit|cpuunits|delete|description|digest|hookscript|hotplug|' +
    'memory|nameserver|onboot|ostype|protection|scsihw|searchdomain|sockets|sshkeys|startup|tablet|tags|vcpus|vmgenid)$',
);

/** Returns the span up to the end of the line, or up to the `' failed` that follows a quoted command. */
function commandSpan(text: string, start: number): Span {
  const [line = ''] = text.slice(start).split('\n', 1);
  const failureAt = line.lastIndexOf("' failed");
  return { start, end: start + (failureAt > 0 ? failureAt : line.length) };
}

const UP_TO_DOUBLE_QUOTE = /^(?:[^"\\]|\\.)*/;
const CLOSING_SINGLE_QUOTE = /'[,;)}]{0,4}$/;

/** Returns the span of the value of `args`: up to its closing quote, the next setting, or the end of the command. */
function argsSpan(text: string, start: number): Span {
  const { end } = commandSpan(text, start);
  const quote = /^\\?["']/.exec(text.slice(start, start + 2))?.[0];
  const valueStart = start + (quote?.length ?? 0);
  if (quote === '"') {
    const length = UP_TO_DOUBLE_QUOTE.exec(text.slice(valueStart, end))?.[0].length ?? 0;
    return { start: valueStart, end: valueStart + length };
  }
  for (const { index, 0: word } of text.slice(start, end).matchAll(SHELL_WORD)) {
    // A value in single quotes is one shell word, so the first word ends it.
    if (quote === "'") return { start: valueStart, end: start + index + word.replace(CLOSING_SINGLE_QUOTE, '').length };
    if (NEXT_SETTING.test(word)) return { start: valueStart, end: start + index - 1 };
  }
  return { start: valueStart, end };
}

/** Scrubs an `args` setting that a text quotes, in the same way as the field itself. */
export function scrubQuotedArgs(text: string): Scrubbed {
  if (!text.includes('args')) return { text, redacted: 0 };
  return redactAfter(text, ARGS, (start) => argsSpan(text, start), redactArgs);
}

const PROGRAM = String.raw`(?:\bkvm|\bqemu-system-\w{1,16})`;
const COMMAND = new RegExp(String.raw`${PROGRAM} (?=-[A-Za-z][\w-]{0,30} )`, 'g');
/** Matches the start of an error in which QEMU repeats an option: `kvm: -device x: reason`. */
const ERROR = new RegExp(`${PROGRAM}: (?=-[A-Za-z])`, 'g');
/** The options that carry secrets, wherever they stand: qemu-img takes them, and `qm showcmd --pretty` gives each a line. */
const LONE_OPTION =
  /(?<![\w-])(?=--?(?:object ["']?(?:secret,|\{)|(?:fw_cfg|smbios|spice) ["']?[\w-]+=|device ["']?isa-applesmc))/g;

/** Returns the span of the option in such an error. The reason follows the first colon and space. */
function rejectedOptionSpan(line: string, start: number): Span {
  const reasonAt = line.indexOf(': ', start);
  return { start, end: reasonAt < 0 ? line.length : reasonAt };
}

/** Returns the span of one option and its value, without a colon or a second closing quote after it. */
function optionSpan(line: string, start: number): Span {
  const [, value] = line.slice(start).matchAll(SHELL_WORD);
  const length = value === undefined ? 0 : value.index + value[0].replace(/(?:''|:)$/, (end) => end.slice(1)).length;
  return { start, end: Math.min(start + length, commandSpan(line, start).end) };
}

/**
 * Scrubs QEMU's options in a log line. Proxmox puts a VM's `args` among the options that it generates, so the same rules
 * apply to both.
 */
export function scrubQemuCommands(line: string): Scrubbed {
  if (!line.includes(' -') && !line.startsWith('-')) return { text: line, redacted: 0 };
  return applyScrubbers(line, [
    (text) => redactAfter(text, COMMAND, (start) => commandSpan(text, start), redactCommandLine),
    (text) => redactAfter(text, ERROR, (start) => rejectedOptionSpan(text, start), redactCommandLine),
    (text) => redactAfter(text, LONE_OPTION, (start) => optionSpan(text, start), redactCommandLine),
  ]);
}
