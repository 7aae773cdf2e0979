/** A sample of both sweeps, on a small cluster. The slow tests in this folder try much more. */
import { describeSweep } from './describe-sweep.ts';

describeSweep('a sample');
