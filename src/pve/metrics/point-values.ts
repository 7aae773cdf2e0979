import { numberOf, type Raw } from '../../api/lenient.ts';

/** The measurements of one point of a history, by the name of their series. */
export type PointValues = Pick<ReadonlyMap<string, number>, 'get' | 'has' | 'size'>;

/** Reads from the response's own row. A health check has tens of thousands of points, and a map for each doubles their memory. */
export class RowValues implements PointValues {
  readonly #row: Raw;

  constructor(row: Raw) {
    this.#row = row;
  }

  get(name: string): number | undefined {
    // Container pressure arrives as strings.
    const value = name === 'time' ? undefined : numberOf(this.#row[name]);
    // Stopped containers and all virtual machines are recorded with a disk usage of 0, which means unknown.
    return name === 'disk' && value === 0 ? undefined : value;
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  get size(): number {
    return Object.keys(this.#row).filter((name) => this.has(name)).length;
  }
}
