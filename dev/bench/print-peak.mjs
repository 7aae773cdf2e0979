/** Loaded before the program, with `--import`. Prints its peak memory in MiB when it exits. */
import { readPeakMiB } from './peak-memory.mjs';

process.on('exit', () => console.error(`peak ${Math.round(readPeakMiB())}`));
