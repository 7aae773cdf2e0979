/**
 * Decides how much of a Postfix log line can be quoted. Postfix's settings can hold the relay's password, and it logs them
 * when it can't parse them or is being debugged. So this is an allow-list: only the start of a line that matches {@link
 * EVENTS} or {@link COMPLAINTS} is quoted, and the rest becomes `…`.
 */

import { shorten } from '../util/words/cut.ts';

/** Another mail server: `smtp.example.com[192.0.2.1]:25`. */
const PEER = String.raw`[\w.-]+\[[\w.:/-]+\](?::\d+)?`;
const PATH = String.raw`/[\w./-]+`;
/** A system error at the end of the line: `Connection refused`. */
const ERRNO = '[A-Z][A-Za-z /-]+$';
/** The types of lookup table that name a file. Others, such as `static:`, have their contents in their name. */
const FILE_TYPE = '(?:hash|btree|lmdb|cdb|dbm|texthash|regexp|pcre|cidr)';
/** A lookup table: `hash:/etc/postfix/sasl_passwd`. */
const TABLE = `(?:proxy:)?${FILE_TYPE}:${PATH}`;
/** The name of a setting in main.cf. */
const SETTING = '[a-z]+(?:_[a-z0-9]+)+|relayhost|my(?:hostname|domain|origin|networks|destination)';

/** What became of a message or a connection. Postfix returns a delivery's reason to the sender, so it puts no setting there. */
const EVENTS: readonly string[] = [
  // A message's way through the queue.
  String.raw`(?:(?:(?:orig_)?to|from|relay|conn_use|delays?|tls|dsn)=\S+, )+status=[a-z]+\b.*`,
  String.raw`uid=\d+ from=<\S*>|from=<\S*>, size=\d+, nrcpt=\d+ \(queue active\)|(?:resent-)?message-id=\S*|removed$`,
  String.raw`(?:sender|postmaster) (?:non-delivery|delay|delivery status) notification: \w+`,
  // Connections to and from other servers.
  `(?:host|SASL (?:\\[CACHED\\] )?authentication failed; server) ${PEER} (?:said|refused to talk to me): .*`,
  `SASL authentication failed; cannot authenticate to server ${PEER}: .*`,
  `connect to (?:${PEER}|[\\w.-]+): ${ERRNO}`,
  `(?:lost connection with|conversation with|SSL_connect error to|TLS is required, but(?: was not offered by)? host) ${PEER}.*`,
  `(?:connect|disconnect|(?:lost connection|timeout) after [A-Z-]+) from ${PEER}|client=${PEER}`,
  `reject: [A-Z-]+ from ${PEER}: \\d{3} [^;]*`,
  // TLS.
  `(?:Anonymous|Untrusted|Trusted|Verified) TLS connection established (?:to|from) ${PEER}.*`,
  `(?:server )?certificate verification failed for ${PEER}: .*|Cannot start TLS: handshake failure`,
  String.raw`SMTPS wrappermode \(TCP port 465\) requires setting .*`,
  // Starting and stopping.
  String.raw`(?:daemon started|reload) -- version [\w.-]+, configuration ${PATH}|terminating on signal \d+`,
  `cannot (?:load Certification Authority data|get [A-Z]+ (?:certificate|private key))[\\w ,=]*(?:"${PATH}")?`,
  '(?:starting|stopping|refreshing) the Postfix mail system',
];

/**
 * Warnings and errors. These must follow a label, which debug lines lack. What a capture group matches is left out of the
 * quote.
 */
const COMPLAINTS: readonly string[] = [
  // Authentication and TLS.
  `SASL authentication failure: .*|${PEER} offered no supported AUTH mechanisms.*|TLS library problem: .*`,
  `${PEER}: SASL [\\w-]+ authentication failed`,
  // Files and lookup tables.
  `(?:open database|open(?: lock)? file|open|chdir|scan_dir_push: open directory|mail_queue_enter: create file) [\\w./-]*/[\\w./-]+: ${ERRNO}`,
  `${TABLE} is unavailable\\. (?:open (?:database |file )?${PATH}: ${ERRNO}|unsupported dictionary type: ${FILE_TYPE}$)`,
  `${TABLE}:? (?:lookup (?:error|of|problem)|is unavailable|table lookup problem)|database ${PATH} is older than source file ${PATH}`,
  // Any other table is quoted without its name.
  String.raw`(.+) (?:is unavailable\.(?: unsupported dictionary type| bad syntax)?|lookup error(?= for ))`,
  `unsupported dictionary type(?:: ${FILE_TYPE}\\b)?|open dictionary: expecting "type:name" form`,
  // Mistakes in the configuration.
  `(?:${PATH}, line \\d+: )?(?:missing '=' after attribute name|missing attribute name|expected format: key whitespace value)`,
  `${PATH}, line \\d+: overriding earlier entry: (?:${SETTING})(?==)|${PATH}[,:] line \\d+|${PATH}: unused parameter`,
  `bad (?:boolean|numerical|time value or unit|string length)[\\w <>]*(?:: (?:${SETTING})(?= =))?`,
  String.raw`(?:\w+: )?(?:${SETTING}) (?:lookup error|map lookup problem|configuration problem)`,
  `file ${PATH}: parameter (?:${SETTING}): [a-z ]+(?=:)|specify a password table via the .*`,
  `parameter inet_interfaces: no local interface found for [\\da-f.:]+$|config variable (?:${SETTING}): host not found`,
  '[a-z ]+ in server description|unknown service|bad network port|valid_hostname: [a-z ]+|unable to use my own hostname',
  // Postfix's own sockets and processes.
  `bind [\\da-f.:]+ port \\d+: ${ERRNO}|inet_protocols: disabling IPv[46] [a-z/ ]+: ${ERRNO}`,
  `process ${PATH} pid \\d+ (?:exit status|killed by signal) \\d+|${PATH}: bad command startup -- throttling`,
  String.raw`(?:unable to look up|connect to transport|problem talking to service) (?:public|private)/[\w-]+: ${ERRNO}`,
  String.raw`private/\w+ socket: malformed response|transport \w+ failure -- see a previous .*`,
  // The queue and the installation.
  String.raw`(?:\w+\(\d+\)|uid=\d+): (?:${ERRNO}|(?:error writing )?queue file[\w :/]*$|message file too big|No recipient addresses found)`,
  'not enough free space in mail queue: .*|queue file size limit exceeded|dict_nis_init: NIS domain name not set - NIS lookups disabled',
  'the Postfix mail system is (?:not|already) running',
  `Postfix integrity check failed!|(?:not owned by \\w+|group or other writable): ${PATH}`,
  // What a client sent, up to its content.
  `(?:non-SMTP command|improper command pipelining after [A-Z]+) from ${PEER}|header [\\w-]+:`,
];

/** The optional id of a message before the text: `4F2A1B: `. */
const QUEUE_ID = String.raw`(?:(?:[\dA-F]+|\d[\dA-Za-z]{9,19}|NOQUEUE): )?`;
const PROBLEM_LABEL = '(?:warning|error|fatal|panic): ';
const QUOTABLE_STARTS: readonly RegExp[] = [
  ...EVENTS.map((source) => new RegExp(`^(?:${PROBLEM_LABEL})?${QUEUE_ID}(?:${source})`)),
  ...COMPLAINTS.map((source) => new RegExp(`^${QUEUE_ID}${PROBLEM_LABEL}${QUEUE_ID}(?:${source})`)),
];

/** Matches a command with its arguments, which are cut. A mail alias can be such a command. */
const ALIAS_ARGUMENTS = /((?:to command: |Command (?:died with \w+ \d+|time limit exceeded): ")[\w./-]*)(?!"?\)$)[^\w./-].*/;
/**
 * Matches a host that looks like neither a domain nor an address, which is cut. It may be a misplaced password: Postfix
 * takes any word after the relay's name for a second relay.
 */
const INVALID_HOST = /(for name=|look up host )(?!(?:[\w.-]+\.[a-z]{2,}\.?|[\d.]+\.\d+):? )\S+?(?=:? )/;

const SERVER_REPLY = /(?<=\](?::\d+)? (?:said|refused to talk to me): ).*/;
/** Matches a code such as ` 550-5.7.1 ` within a reply. Each line of a reply begins with it. */
const REPEATED_REPLY_CODE = /[? ]\d{3}[ -]\d\.\d\.\d+ +/g;
const MAX_REPLY_CHARS = 100;
const NAMES_RELAY = new RegExp(` status=.* (?:host|server) ${PEER}`);

/** Whether a program is part of Postfix, including its further instances and its commands. */
export function isPostfix(program: string): boolean {
  return /^post(?:fix|multi|conf|map)/.test(program);
}

/** Returns the part of a line that can be shown, or undefined if the line isn't on the allow-list. */
export function quotablePartOfPostfix(message: string): string | undefined {
  const [knownPart, leftOut] = QUOTABLE_STARTS.map((pattern) => pattern.exec(message)).find((match) => match !== null) ?? [];
  if (knownPart === undefined) return undefined;
  const part = leftOut === undefined ? knownPart : knownPart.replace(leftOut, '…');
  const quote = knownPart === message ? part : `${part} …`;
  return quote.replace(ALIAS_ARGUMENTS, '$1 …').replace(INVALID_HOST, '$1…');
}

/**
 * Cuts the end off a remote server's reply. A server gives its reason first, which would be lost if the line were cut in the
 * middle. Also drops `relay=` and `orig_to=` if the status names the server.
 */
export function withShortReply(line: string): string {
  const short = line.replace(SERVER_REPLY, (reply) => shorten(reply.replace(REPEATED_REPLY_CODE, ' '), MAX_REPLY_CHARS));
  return NAMES_RELAY.test(line) ? short.replace(/ (?:orig_to|relay)=\S+,/g, '') : short;
}
