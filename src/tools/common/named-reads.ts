/**
 * How many items of a list, such as IP sets, are read one by one if their section was asked for by name, or for an export.
 * Each costs a request, so an ordinary answer reads only a few dozen.
 */
export const MAX_NAMED_READS = 300;
