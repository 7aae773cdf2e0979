import { describeSweep } from './describe-sweep.ts';

describeSweep('real faults during outages');
