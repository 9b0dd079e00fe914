/** The progress of a mutation run, with one JSON record per line, so that an interrupted run can continue. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

/** A test that passes without a mutation, and the mutations that it reaches. */
export interface ProbedTest {
  readonly file: string
  readonly id: string
  readonly durationMs: number
  readonly cpuMs: number
  readonly reached: readonly number[]
}

export interface Catch {
  readonly verdict: 'caught' | 'timeout'
  readonly detail: string
}

/** Each entry names the test files that it depends on, and is forgotten when one of them changes. */
type Entry = { readonly files: readonly string[] } & (
  | { readonly kind: 'probe'; readonly files: readonly [string]; readonly tests: readonly ProbedTest[] }
  | { readonly kind: 'survival'; readonly number: number; readonly ids: readonly string[] }
  | ({ readonly kind: 'catch'; readonly number: number } & Catch)
)

export interface Identity {
  /** A digest of the sources and their mutations. */
  readonly sample: string
  /** A digest of each test file, because a test's id is its position in its file. */
  readonly testFiles: Readonly<Record<string, string>>
}

export class Journal {
  readonly probes = new Map<string, readonly ProbedTest[]>()
  /** The ids of the tests that each mutation has survived. */
  readonly survivals = new Map<number, ReadonlySet<string>>()
  readonly catches = new Map<number, Catch>()
  readonly #path: string

  /** Without `resumes`, an existing journal is replaced. */
  constructor(path: string, identity: Identity, resumes: boolean) {
    this.#path = path
    const entries = resumes && existsSync(path) ? validEntries(path, identity) : []
    for (const entry of entries) this.#apply(entry)

    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(`${path}.new`, [identity, ...entries].map((record) => `${JSON.stringify(record)}\n`).join(''))
    renameSync(`${path}.new`, path)
  }

  add(entry: Entry): void {
    appendFileSync(this.#path, `${JSON.stringify(entry)}\n`)
    this.#apply(entry)
  }

  #apply(entry: Entry): void {
    if (entry.kind === 'probe') this.probes.set(entry.files[0], entry.tests)
    else if (entry.kind === 'survival') {
      this.survivals.set(entry.number, new Set([...(this.survivals.get(entry.number) ?? []), ...entry.ids]))
    } else this.catches.set(entry.number, entry)
  }
}

function validEntries(path: string, identity: Identity): readonly Entry[] {
  // The text after the last newline is empty, or a record whose write was interrupted.
  const [first = '{}', ...lines] = readFileSync(path, 'utf8').split('\n').slice(0, -1)
  const earlier: Identity = JSON.parse(first)
  if (earlier.sample !== identity.sample) throw new Error(`${path} was written for other code. Run without --resume.`)

  const isUnchanged = (file: string): boolean => earlier.testFiles[file] === identity.testFiles[file]
  return lines.map((line): Entry => JSON.parse(line)).filter(({ files }) => files.every(isUnchanged))
}
