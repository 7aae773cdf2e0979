/**
 * Scrubs the commands that a container's settings run, such as hooks. Any argument of an unknown program could be a
 * password, so after such a program only words that are known to be harmless are shown.
 */

import { hideWords } from '../hide.ts';
import { REDACTED, type Scrubbed } from '../marker.ts';

const COMMAND_SETTING = /^entrypoint$|^lxc\.(?:hook\.|(?:init|execute)\.cmd$|net\.\d+\.script\.)/;

const WORD = /[^\s;&|<>()`"']+/g;
const COMMAND_SEPARATOR = /[;&|(`]/;

/** Interpreters and shell keywords. The next word is another program. */
const LAUNCHERS: ReadonlySet<string> = new Set(
  'sh bash dash zsh python python3 perl env exec sudo nohup timeout if then else fi while until do done ! .'.split(' '),
);
/** A launcher's option or time limit: `-c`, `30s`. */
const LAUNCHER_ARGUMENT = /^(?:--?[a-z]{1,8}|\d{1,3}s?)$/;

/** The programs that hooks commonly run. They take no password, or only under a name that other rules recognise. */
const KNOWN_TOOLS: ReadonlySet<string> = new Set(
  [
    '[ test true for exit sleep cd grep mkdir rmdir mknod chmod chown chgrp setfacl ln cp mv rm touch stat readlink',
    'mount umount mountpoint modprobe modinfo lsmod insmod rmmod sysctl udevadm systemctl ip nvidia-smi nvidia-modprobe',
  ].flatMap((line) => line.split(' ')),
);
const LXC_OWN_HOOK = /^\/usr\/share\/lxc(?:fs)?\//;

/**
 * A path, a variable, an option's name, a letter, a small number or an owner (`1000:1000`). A path's first folder must be in
 * lower case, because a key in base64 can have slashes too.
 */
const HARMLESS = /^(?:\/[a-z\d_.-]+\/[\w./-]*|\$\{?[A-Z_]+\}?(?:\/[\w./-]*)?|-?[A-Za-z]|--[a-z-]+|\d{1,3}|\d{1,7}:\d{1,7})$/;
/** The arguments that LXC passes to every hook: `lxc` and the hook's type. */
const HOOK_ARGUMENT = /^(?:lxc|pre-start|pre-mount|autodev|start|start-host|stop|post-stop)$/;

function withoutBinPath(program: string): string {
  return program.replace(/^(?:\/usr)?\/s?bin\//, '');
}

/**
 * Returns the first position at which a secret could appear: after `NAME=`, or after a program that is neither a launcher
 * nor a known tool. Undefined if there is none.
 */
function endOfKnownPart(command: string): number | undefined {
  let expectsProgram = true;
  let wordEnd = 0;
  for (const { 0: word, index } of command.matchAll(WORD)) {
    if (COMMAND_SEPARATOR.test(command.slice(wordEnd, index))) expectsProgram = true;
    wordEnd = index + word.length;
    // Only programs are examined. Skip a known tool's arguments, and launchers, after which the program is still to come.
    if (!expectsProgram || LAUNCHERS.has(withoutBinPath(word)) || LAUNCHER_ARGUMENT.test(word)) continue;
    const valueAt = word.indexOf('=') + 1;
    const isAssignment = valueAt > 0;
    if (isAssignment && HARMLESS.test(word.slice(valueAt))) continue;
    if (isAssignment) return index + valueAt;
    if (!KNOWN_TOOLS.has(withoutBinPath(word)) && !LXC_OWN_HOOK.test(word)) return wordEnd;
    expectsProgram = false;
  }
  return undefined;
}

function isHarmlessWord(word: string): boolean {
  const name = withoutBinPath(word);
  return word === REDACTED || HARMLESS.test(word) || HOOK_ARGUMENT.test(word) || KNOWN_TOOLS.has(name) || LAUNCHERS.has(name);
}

/** Hides all but harmless words after the known part. A semicolon doesn't end the hiding, because a password can contain one. */
function scrubCommand(command: string): Scrubbed {
  const end = endOfKnownPart(command) ?? command.length;
  const unknownPart = hideWords(command.slice(end), WORD, (word) => !isHarmlessWord(word));
  return { ...unknownPart, text: command.slice(0, end) + unknownPart.text };
}

/** Scrubs the value of a container's setting if that setting is a command. */
export function scrubLxcCommand(key: string, command: string): Scrubbed {
  return COMMAND_SETTING.test(key) ? scrubCommand(command) : { text: command, redacted: 0 };
}

/** The text before and after a hook's command in the log of a start in debug mode. */
const HOOK_DELIMITERS = [
  ['Executing script "', '" for container '],
  ['Script exec ', ' produced output:'],
] as const;

export function scrubLoggedHook(line: string): Scrubbed {
  const delimiters = HOOK_DELIMITERS.find(([before]) => line.includes(before));
  if (delimiters === undefined) return { text: line, redacted: 0 };
  const [before, after] = delimiters;
  const start = line.indexOf(before) + before.length;
  const end = line.includes(after, start) ? line.indexOf(after, start) : line.length;
  const hook = scrubCommand(line.slice(start, end));
  return { ...hook, text: line.slice(0, start) + hook.text + line.slice(end) };
}
