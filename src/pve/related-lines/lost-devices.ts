import { propertiesOf } from '../../api/lenient.ts';
import type { Digest, UsbLoss } from '../../logs/digest.ts';
import { claimedDevices } from '../guests/claimed-devices.ts';
import type { GuestConfig } from '../guests/read-guest-config.ts';

export interface LostDevice extends UsbLoss {
  readonly key: string;
  readonly id: string;
}

/** The USB devices that it was given, and that have left the node. One that is given by its port may change its id. */
export function lostDevicesOf(config: GuestConfig | undefined, losses: Digest['usbLosses']): readonly LostDevice[] {
  return (config === undefined ? [] : claimedDevices(config)).flatMap(({ key, device }) => {
    const host = propertiesOf(device, 'host').get('host')?.toLowerCase().replaceAll('0x', '');
    const lost = [...losses].findLast(([id, { port, successor }]) => id === host || (port === host && successor === undefined));
    return lost === undefined ? [] : [{ key, id: lost[0], ...lost[1] }];
  });
}

export function describeLostDevice({ key, id, port, successor }: LostDevice): string {
  return `${key} (${id}) has left USB port ${port}${successor === undefined ? '' : `, which now has ${successor}`}`;
}
