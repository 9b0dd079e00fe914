/** A planted fault: a small patch that removes one safety check, with the test file that must then fail. */
import { createHash } from 'node:crypto'

export interface PlantedFault {
  /** `area/what-goes-wrong`. */
  readonly name: string
  /** The labels of the rules that the fault breaks, such as STREAM-2. */
  readonly rules?: readonly string[]
  /** Relative to the repository, as is `test`. */
  readonly file: string
  /** Must occur exactly once in the file. */
  readonly original: string
  readonly faulty: string
  readonly test: string
}

/** The faults of one file that one test file catches, by their names within `area`. */
export function faultsIn(
  area: string,
  file: string,
  test: string,
  patches: Readonly<Record<string, readonly [original: string, faulty: string, ...rules: string[]]>>,
): readonly PlantedFault[] {
  return Object.entries(patches).map(([name, [original, faulty, ...rules]]) => ({
    name: `${area}/${name}`,
    rules,
    file,
    original,
    faulty,
    test,
  }))
}

/** Returns the source with the fault in it. Throws if the patch no longer applies. */
export function applyFault(source: string, { name, file, original, faulty }: PlantedFault): string {
  const parts = source.split(original)
  if (parts.length === 2) return parts.join(faulty)
  throw new Error(
    `planted fault ${name}: ${file} contains its original text ${parts.length - 1} times instead of once. ` +
      `Update the fault in scripts/planted-faults/lists. The text is: ${original}`,
  )
}

export interface TestFailure {
  readonly test: string
  readonly errors: readonly { readonly name?: string; readonly message: string }[]
}

/** A timeout may come from load, and a `SyntaxError` or `ReferenceError` comes from a broken patch. Neither detects a fault. */
export function detectsFault({ errors }: TestFailure): boolean {
  return !errors.some(
    ({ name, message }) =>
      name === 'SyntaxError' || name === 'ReferenceError' || /^(Test|Hook) timed out in /.test(message),
  )
}

/** Selects `count` faults. The same seed always selects the same ones. */
export function sampleFaults(faults: readonly PlantedFault[], count: number, seed: string): readonly PlantedFault[] {
  const rank = ({ name }: PlantedFault): string => createHash('sha256').update(`${seed} ${name}`).digest('hex')
  const ranked = faults.map((fault) => ({ fault, rank: rank(fault) })).sort((a, b) => (a.rank < b.rank ? -1 : 1))
  const chosen = new Set(ranked.slice(0, count).map(({ fault }) => fault))
  return faults.filter((fault) => chosen.has(fault))
}
