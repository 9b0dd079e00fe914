// The intended differences from the last release, and their tie to the changelog.
import type { IntendedDifference } from './intended-difference.ts'

/** Empty after a release. */
export const INTENDED: readonly IntendedDifference[] = []

export const VERSION_NOTES = new URL('../../packages/docs/changelog.md', import.meta.url)

/** Returns a line for each difference whose quotation is not in the newest section of `page`. */
export function missingNotes(page: string, differences = INTENDED): string[] {
  const [, newest = ''] = page.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1').split(/^## /m)
  return differences.filter(({ note }) => !newest.includes(note)).map(({ note }) => `the changelog lacks: ${note}`)
}
