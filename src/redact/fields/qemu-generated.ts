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

const FLAG_OR_NUMBER = /^(?:on|off|true|false|auto|0x[\da-f]{1,16}|-?\d{1,12}[kmgt]?)$/i;
const WORD = /^[\w./:@+[\]-]{1,200}$/;

const ON_OR_OFF = /^o(?:n|ff)$/;
/** Keys that take arbitrary data, so that even a number may be a secret. */
const DATA_KEY = /^(?:data|string|value)$/;

/** Whether `key=value` can be shown in this option, as `cache=none` can in `-drive`. */
export function isGeneratedValue(option: string, key: string, value: string): boolean {
  if (ON_OR_OFF.test(value)) return true;
  if (FLAG_OR_NUMBER.test(value)) return !isSecretName(key) && !DATA_KEY.test(key);
  // A disk's serial number is shown. The one in SMBIOS isn't: it is a common way to pass cloud-init an address.
  if (key === 'serial') return option !== 'smbios';
  return NAMING_KEY.test(key);
}

const KEY_AND_VALUE = /^([A-Za-z][\w.-]{0,79})=(.*)$/s;
/** Flags without a value, as in `-vnc unix:/path,password`. */
const BARE_FLAG = /^(?:server|nowait|x509|password)$/;

/** Whether one of the comma-separated parts of an option's value can be shown. */
export function isGeneratedPart(option: string, part: string, isFirst: boolean): boolean {
  if (GUEST_DATA_OPTION.test(option)) return option === 'fw_cfg' && part.startsWith('name=');
  const [, key, value = ''] = KEY_AND_VALUE.exec(part) ?? [];
  if (key !== undefined) return isGeneratedValue(option, key, value);
  return (isFirst && WORD.test(part)) || BARE_FLAG.test(part);
}
