/** The progress of a mutation run, with one JSON record per line, so that an interrupted run can continue. */
import { appendFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'

/** A test that passes without a mutation, and the mutations that it reaches. */
export interface ProbedTest {
  readonly file: string
  readonly id: string
  readonly durationMs: number
  readonly reached: readonly number[]
}

export interface Outcome {
  /** `unreached` is a survivor that no test reaches. */
  readonly verdict: 'caught' | 'timeout' | 'survived' | 'unreached'
  readonly detail: string
}

type Entry =
  | { readonly kind: 'sample'; readonly sample: string }
  | { readonly kind: 'probe'; readonly file: string; readonly tests: readonly ProbedTest[] }
  | { readonly kind: 'outcome'; readonly number: number; readonly outcome: Outcome }

export class Journal {
  readonly probes = new Map<string, readonly ProbedTest[]>()
  readonly outcomes = new Map<number, Outcome>()
  readonly #path: string

  /** `sample` identifies the mutations and the tests. Without `resumes`, an existing journal is replaced. */
  constructor(path: string, sample: string, resumes: boolean) {
    this.#path = path
    if (resumes && existsSync(path)) {
      // The text after the last newline is empty, or a record whose write was interrupted.
      const lines = readFileSync(path, 'utf8').split('\n').slice(0, -1)
      const entries = lines.map((line): Entry => JSON.parse(line))
      if (entries[0]?.kind !== 'sample' || entries[0].sample !== sample) {
        throw new Error(`${path} was written for other code, tests or options. Run without --resume.`)
      }
      writeFileSync(path, `${lines.join('\n')}\n`)
      for (const entry of entries) this.#apply(entry)
    } else {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, '')
      this.add({ kind: 'sample', sample })
    }
  }

  add(entry: Entry): void {
    appendFileSync(this.#path, `${JSON.stringify(entry)}\n`)
    this.#apply(entry)
  }

  #apply(entry: Entry): void {
    if (entry.kind === 'probe') this.probes.set(entry.file, entry.tests)
    else if (entry.kind === 'outcome') this.outcomes.set(entry.number, entry.outcome)
  }
}
