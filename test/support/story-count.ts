/** How many of a test's random stories to play: the first fifth, or all of them under `npm run test:stories`. */
export function storyCount(fullCount: number): number {
  return process.env['ALL_STORIES'] === '1' ? fullCount : Math.ceil(fullCount / 5);
}
