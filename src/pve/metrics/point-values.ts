import { numberOf, type Raw } from '../../api/lenient.ts';

/** The values at one point in time of a metrics history, by series name, such as `cpu`. */
export type PointValues = Pick<ReadonlyMap<string, number>, 'get' | 'has' | 'size'>;

/**
 * A map-like view of a row of the API's response. A health check has tens of thousands of points, and a real map for each
 * would double their memory.
 */
export class RowValues implements PointValues {
  readonly #row: Raw;

  constructor(row: Raw) {
    this.#row = row;
  }

  get(name: string): number | undefined {
    // `time` is not a series. The values are converted, because container pressure arrives as strings.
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
