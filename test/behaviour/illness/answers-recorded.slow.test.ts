import { describeSweep } from './describe-sweep.ts';

describeSweep('answers in the office');
describeSweep('answers in the barn');
