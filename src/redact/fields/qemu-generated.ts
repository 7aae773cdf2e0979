/** Says which parts of QEMU's command line are of the kinds that Proxmox generates. A failed start can't be understood without them. */

import { isSecretName } from './secret-names.ts';

/** Options whose values are arbitrary data for the guest. */
const GUEST_DATA_OPTION = /^(?:append|fw_cfg|prom-env|semihosting-config|set)$/;

/** Keys whose values name a device, a file, a mode or an address. */
const NAMING_KEY = new RegExp(
  '^(?:id|name|type|qom-type|driver|bus|addr|host|port|hostbus|hostport|mac|uuid|guid|wwn|drive|netdev|chardev|memdev|audiodev|tpmdev|' +
    'iothread|ifname|script|downscript|file|filename|path|mem-path|romfile|sysfsdev|splash|conf|pool|image|namespace|user|server|' +
    'initiator-name|transport|portal|target|format|if|media|cache|aio|discard|detect-zeroes|[rw]error|node-name|throttle-group|mode|' +
    'policy|cpus|host-nodes|size|vendor|product|model|accel|base|driftfix|pflash\\d|tls-ciphers|rendernode|tag|rng|[\\w.-]+_policy)$',
);

/** A switch, a number, or a CPU's flag. */
const FLAG_OR_NUMBER = /^(?:on|off|true|false|auto|0x[\da-f]{1,16}|-?\d{1,12}[kmgt]?)$/i;
const WORD = /^[\w./:@+[\]-]{1,200}$/;

export function isGeneratedValue(option: string, key: string, value: string): boolean {
  if (FLAG_OR_NUMBER.test(value)) return /^o(?:n|ff)$/.test(value) || !(isSecretName(key) || /^(?:data|string|value)$/.test(key));
  // A disk has a serial number, but the one in SMBIOS is a common way to pass cloud-init an address.
  if (key === 'serial') return option !== 'smbios';
  return NAMING_KEY.test(key);
}

/** @param part one of the value's comma-separated parts */
export function isGeneratedPart(option: string, part: string, isFirst: boolean): boolean {
  if (GUEST_DATA_OPTION.test(option)) return option === 'fw_cfg' && part.startsWith('name=');
  const [, key, value = ''] = /^([A-Za-z][\w.-]{0,79})=(.*)$/s.exec(part) ?? [];
  if (key !== undefined) return isGeneratedValue(option, key, value);
  return (isFirst && WORD.test(part)) || /^(?:server|nowait|x509|password)$/.test(part);
}
