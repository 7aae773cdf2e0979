export function readPeakMiB(): number;
