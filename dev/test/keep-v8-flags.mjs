// Keeps the program from changing V8's flags in a test worker. `report` asks for earlier garbage collection, which suits a
// process of its own, but would slow every later test file.
import { syncBuiltinESMExports } from 'node:module';
import v8 from 'node:v8';

v8.setFlagsFromString = () => undefined;
syncBuiltinESMExports();
