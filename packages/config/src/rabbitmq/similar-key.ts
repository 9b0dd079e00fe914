/** Suggests the key that a mistyped one was meant to be. */
import { nearestWord } from '@warren/kernel'

/** More edits than these turn even a long name into the name of another setting. */
const EDITS_MAX = 3
const CHARACTERS_PER_EDIT = 5

/** Only the segments that differ count: a long common prefix or suffix does not make two keys similar. */
export function similarKey(written: string, candidates: readonly string[]): string | undefined {
  const key = written.toLowerCase().replaceAll('-', '_')
  const similar = candidates.filter((candidate) => {
    const [given, known] = differingParts(key, candidate.toLowerCase().replaceAll('-', '_'))
    const editsMax = Math.min(Math.ceil(given.length / CHARACTERS_PER_EDIT), EDITS_MAX)
    return nearestWord(given, [known], editsMax) !== undefined
  })
  return nearestWord(key, similar, Number.POSITIVE_INFINITY)
}

function differingParts(one: string, other: string): readonly [string, string] {
  const [left, right] = [one.split('.'), other.split('.')]
  while (left.length > 0 && left[0] === right[0]) for (const side of [left, right]) side.shift()
  while (left.length > 0 && left.at(-1) === right.at(-1)) for (const side of [left, right]) side.pop()
  return [left.join('.'), right.join('.')]
}
