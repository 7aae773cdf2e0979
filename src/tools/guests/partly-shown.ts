/**
 * Finds the settings that the summary and the tables of a configuration show only in part. An answer repeats their lines
 * whole, so that no option and no exact size is lost.
 */

import { MAX_CELL_CHARS } from '../../answer/text-sections.ts';
import { formatBytes, formatNumber } from '../../answer/units.ts';
import { boolOf, propertiesOf, sizeOf } from '../../api/lenient.ts';
import { isDiskKey } from '../../pve/guests/guest-disks.ts';
import { type GuestNic, isNicKey } from '../../pve/guests/guest-nics.ts';
import { type GuestConfig, summarizeConfig } from '../../pve/guests/read-guest-config.ts';

/** Whether a setting has an option or a value for which the summary and the tables have no place. */
export function losesOption(config: GuestConfig, key: string, value: string): boolean {
  if (isDiskKey(key, config.type)) return losesDiskOption(config, key, value);
  if (isNicKey(key) || key.startsWith('ipconfig')) return losesNicOption(config, key, value);
  switch (key) {
    case 'agent':
      return !/^(?:enabled=)?[01]$/.test(value);
    case 'memory':
      return !/^(?:current=)?\d+$/.test(value);
    case 'balloon':
      // The summary has only a minimum that lies below the memory. 0 switches the balloon device off.
      return summarizeConfig(config).balloonMin === undefined;
    default:
      return false;
  }
}

/** Whether the text rounds a number in this setting, as `5.9 GiB` does for 6000 MiB, or may cut off its end. */
export function isShortened(config: GuestConfig, key: string, value: string): boolean {
  if (isDiskKey(key, config.type)) return isRoundedSize(config.disks.find((disk) => disk.key === key)?.size);
  if (value.length > MAX_CELL_CHARS) return true;
  if (isNicKey(key)) return isRoundedNumber(config.nics.find((nic) => nic.key === key)?.rate);
  if (key === 'cpulimit') return isRoundedNumber(Number(value));
  const { memory, balloonMin, swap } = summarizeConfig(config);
  return isRoundedSize(new Map(Object.entries({ memory, balloon: balloonMin, swap })).get(key));
}

function isRoundedSize(bytes: number | undefined): boolean {
  return bytes !== undefined && sizeOf(formatBytes(bytes).replace(' ', '')) !== bytes;
}

function isRoundedNumber(value: number | undefined): boolean {
  return value !== undefined && Number(formatNumber(value)) !== value;
}

/** A disk's row lists all options but those that have a column. Those columns show what applies, which can differ from the line. */
function losesDiskOption({ disks }: GuestConfig, key: string, value: string): boolean {
  const disk = disks.find((candidate) => candidate.key === key);
  if (disk === undefined) return true;
  const options = propertiesOf(value);
  const losesSize = options.has('size') && disk.size === undefined;
  const losesBackupFlag = options.has('backup') && boolOf(options.get('backup')) !== disk.backup;
  const losesMount = options.has('mp') && options.get('mp') !== disk.mount;
  return losesSize || losesBackupFlag || losesMount;
}

function losesNicOption({ type, nics }: GuestConfig, key: string, value: string): boolean {
  const nic = nics.find((candidate) => candidate.key === key.replace('ipconfig', 'net'));
  if (nic === undefined) return true;
  const addresses = { ip: nic.ip, ip6: nic.ip6, gw: nic.gateway, gw6: nic.gateway6 };
  const shown = isNicKey(key) ? { ...cardOptions(nic), ...(type === 'lxc' && addresses) } : addresses;
  const shownValues = new Map<string, unknown>(Object.entries(shown));
  return [...propertiesOf(value, 'model').keys()].some((name) => shownValues.get(name) === undefined);
}

/** The cells of a card's row, by the names of the options that they show. */
function cardOptions({ model, mac, name, bridge, vlan, trunks, firewall, rate, mtu, linkDown }: GuestNic) {
  return {
    // A VM usually has its model as the key of its MAC address.
    ...(model !== undefined && { [model]: mac }),
    ...{ model, type: model, hwaddr: mac, macaddr: mac, name, bridge, tag: vlan, trunks, firewall, rate, mtu },
    link_down: linkDown || undefined,
  };
}
