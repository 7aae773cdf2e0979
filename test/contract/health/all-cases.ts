import { readdirSync } from 'node:fs';
import type { Cases } from './case.ts';

const files = readdirSync(import.meta.dirname).filter((name) => /^cases-.*\.ts$/.test(name));
const modules: Record<string, Cases>[] = await Promise.all(files.map((name) => import(`./${name}`)));

/** What the files named cases-*.ts export, by check id. */
export const CASES: Cases = Object.assign({}, ...modules.flatMap((module) => Object.values(module)));
