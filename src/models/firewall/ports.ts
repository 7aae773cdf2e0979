import type { Relation } from '../../pve/inventory/ip-ranges.ts';

/** Common protocols and their numbers. */
const PROTOCOLS = {
  tcp: 6,
  udp: 17,
  icmp: 1,
  icmpv6: 58,
  sctp: 132,
  gre: 47,
  esp: 50,
  ah: 51,
  igmp: 2,
  ospf: 89,
  vrrp: 112,
  dccp: 33,
  udplite: 136,
  l2tp: 115,
  ipip: 94,
  ipencap: 4,
  ipv6: 41,
  ipcomp: 108,
  pim: 103,
  eigrp: 88,
  rsvp: 46,
  isis: 124,
  egp: 8,
  igp: 9,
};

export const PROTOCOL_NAMES: readonly string[] = Object.keys(PROTOCOLS);

/** Protocol 0, which in a rule matches every protocol. */
export const ANY_PROTOCOL = 'ip';

const PROTOCOL_ALIASES: ReadonlyMap<string, string> = new Map([
  ...Object.entries(PROTOCOLS).map(([name, number]) => [String(number), name] as const),
  ['ipv6-icmp', 'icmpv6'],
  ['0', ANY_PROTOCOL],
]);

/** Converts a protocol number or alias to its canonical name, e.g. `6` to `tcp`. */
export function protoName(proto: string): string {
  const text = proto.toLowerCase();
  return PROTOCOL_ALIASES.get(text) ?? text;
}

/** The protocols that have ports. */
export const WITH_PORTS: ReadonlySet<string> = new Set(['tcp', 'udp', 'sctp', 'udplite', 'dccp']);

/** The names that rules commonly use for ports, as in a node's /etc/services. */
const SERVICES: ReadonlyMap<string, number> = new Map(
  Object.entries({
    'ftp-data': 20,
    ftp: 21,
    ssh: 22,
    telnet: 23,
    smtp: 25,
    whois: 43,
    tacacs: 49,
    domain: 53,
    bootps: 67,
    bootpc: 68,
    tftp: 69,
    http: 80,
    www: 80,
    kerberos: 88,
    pop3: 110,
    sunrpc: 111,
    nntp: 119,
    ntp: 123,
    epmap: 135,
    'netbios-ns': 137,
    'netbios-dgm': 138,
    'netbios-ssn': 139,
    imap: 143,
    imap2: 143,
    snmp: 161,
    'snmp-trap': 162,
    bgp: 179,
    ldap: 389,
    https: 443,
    'microsoft-ds': 445,
    kpasswd: 464,
    submissions: 465,
    smtps: 465,
    isakmp: 500,
    syslog: 514,
    printer: 515,
    'dhcpv6-client': 546,
    'dhcpv6-server': 547,
    afpovertcp: 548,
    rtsp: 554,
    submission: 587,
    ipp: 631,
    ldaps: 636,
    'domain-s': 853,
    rsync: 873,
    'ftps-data': 989,
    ftps: 990,
    imaps: 993,
    pop3s: 995,
    socks: 1080,
    openvpn: 1194,
    'ms-sql-s': 1433,
    'ms-sql-m': 1434,
    l2tp: 1701,
    radius: 1812,
    'radius-acct': 1813,
    nfs: 2049,
    'iscsi-target': 3260,
    mysql: 3306,
    'ms-wbt-server': 3389,
    nut: 3493,
    svn: 3690,
    sieve: 4190,
    'ipsec-nat-t': 4500,
    munin: 4949,
    sip: 5060,
    'sip-tls': 5061,
    'xmpp-client': 5222,
    'xmpp-server': 5269,
    mdns: 5353,
    postgresql: 5432,
    postgres: 5432,
    nrpe: 5666,
    amqps: 5671,
    amqp: 5672,
    x11: 6000,
    redis: 6379,
    'syslog-tls': 6514,
    ircd: 6667,
    'http-alt': 8080,
    puppet: 8140,
    'bacula-dir': 9101,
    'bacula-fd': 9102,
    'bacula-sd': 9103,
    git: 9418,
    webmin: 10000,
    'zabbix-agent': 10050,
    'zabbix-trapper': 10051,
    nbd: 10809,
  }),
);

/**
 * Compares a port range with a rule's ports, such as `22`, `80,443`, `8000:8100` or `https`. An unknown service name could be any
 * port.
 */
export function portsRelation(spec: string, low: number, high: number): Relation {
  // The firewall leaves a lone port 0 out of the rule.
  if (spec === '0') return 'inside';
  let mayOverlap = false;
  for (const part of spec.split(',')) {
    const [from = '', to = from] = part.trim().split(':');
    const start = portOf(from);
    const end = portOf(to);
    if (start === undefined || end === undefined) mayOverlap = true;
    else if (low >= start && high <= end) return 'inside';
    else if (high >= start && low <= end) mayOverlap = true;
  }
  return mayOverlap ? 'partly' : 'outside';
}

function portOf(text: string): number | undefined {
  return /^\d+$/.test(text) ? Number(text) : SERVICES.get(text.toLowerCase());
}
