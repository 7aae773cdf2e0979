import { describeSweep } from './describe-sweep.ts';

describeSweep('answers on the company');
describeSweep('reports on the company');
