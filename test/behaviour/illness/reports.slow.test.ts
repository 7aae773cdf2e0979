import { describeSweep } from './describe-sweep.ts';

describeSweep('reports on the simulator');
describeSweep('reports in the office');
describeSweep('reports in the barn');
describeSweep('reports in the garage');
describeSweep('reports with the prune preview');
describeSweep('reports without the prune preview');
describeSweep('reports with HA groups');
